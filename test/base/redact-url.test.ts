// URLs are shown without their secrets.

import t from 'tap'
import { redactUrl } from '../../src/base/redact-url.ts'

t.test('a URL is shown without its secrets', async t => {
  for (const [text, shown] of [
    ['https://h:8/a/b.tgz', 'https://h:8/a/b.tgz'],
    ['https://me:secret@h/a', 'https://***@h/a'],
    ['https://secret@h/a@b', 'https://***@h/a@b'],
    ['ftp://me:se%40cret@h', 'ftp://***@h'],
    [' HTTP://me:secret@h/a', ' HTTP://***@h/a'],
    ['http://h/a?X-Amz-Signature=secret&x=', 'http://h/a?X-Amz-Signature=***&x=***'],
    ['http://h/a?secret', 'http://h/a?***'],
    ['http://h/a?b=secret=&secret#secret', 'http://h/a?b=***&***#***'],
    ['http://h/a#secret?secret', 'http://h/a#***'],
    ['http://me:sec/ret@h/a', 'http://***@h/a'],
    ['http://me:sec?ret@h/a?b=secret', 'http://***@h/a?b=***'],
    ['http://me:sec#r\net@h/a', 'http://***@h/a'],
    ['hdfs://me:secret@h/a', 'hdfs://***@h/a'],
    ['/srv/a?b=c@d', '/srv/a?b=c@d'],
    ['apps/a?b=c', 'apps/a?b=c'],
    ['', ''],
  ] as const) {
    t.equal(redactUrl(text), shown, text)
  }
})
