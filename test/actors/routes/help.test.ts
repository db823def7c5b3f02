import t from 'tap'
import { bodyText } from '../../../src/actors/http.ts'
import { help } from '../../../src/actors/routes/help.ts'

t.test('the help page is sorted and escapes HTML', async t => {
  const endpoints = ['/c', '/', '/b'].map(name => ({ name, help: '<b> & "c"' }))
  const processes = ['m', 'z', 'a'].map(id => ({ id, endpoints }))
  const page = bodyText(help(processes, '/help', new URLSearchParams()))
  t.strictSame(
    [...page.matchAll(/<h3><a href="(.*?)"/g)].map(([, path]) => path),
    ['a', 'm', 'z'].flatMap(id => [`/${id}`, `/${id}/b`, `/${id}/c`]),
  )
  t.match(page, '&lt;b&gt; &amp; &quot;c&quot;')
})
