// mesos-dns: see ../servers/names.ts.

import { dnsCommand } from '../servers/dns.ts'
import { main } from '../shell/main.ts'

await main(dnsCommand)
