// The worker thread, in a master or an agent, that writes the files of --log_dir (src/base/output/log-thread.ts).

import { writeLogFiles } from '../../base/output/log-thread.ts'

writeLogFiles()
