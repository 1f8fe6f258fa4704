// Tests the lines that are printed at startup.

import { createDnsServer, plainPorts } from '@kubewire/dns-core'
import { noSurroundings, serverPlans } from '@kubewire/dns-core/corefile'
import { snapshotOf } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import { printStartupLines } from './start-lines.ts'

it.each([
  ['a zone and its port', '.:53 {\nwhoami\n}', ['.:53']],
  ['zones in alphabetical order', 'b.example a.example {\nwhoami\n}', ['a.example.:53', 'b.example.:53']],
  ['the scheme of a tls:// listener', 'tls://.:853 {\nwhoami\n}', ['tls://.:853']],
  [
    'one line for each bind address',
    'example.org:1053 {\nbind 192.0.2.53 2001:db8::53\nwhoami\n}',
    ['example.org.:1053 on 192.0.2.53', 'example.org.:1053 on 2001:db8::53'],
  ],
  [
    'a warning for a zone that is not a valid hostname',
    '_x.example {\nwhoami\n}',
    ['Warning: Domain "_x.example." does not follow RFC1035 preferred syntax', '_x.example.:53'],
  ],
  ['the reverse zone of a CIDR, without a warning', '10.0.0.0/8 {\nwhoami\n}', ['10.in-addr.arpa.:53']],
])('prints %s', (_name, corefile, lines) => {
  const options = { fileName: 'Corefile', root: '.', defaultPort: 53, surroundings: noSurroundings }
  const server = createDnsServer(serverPlans(corefile, options).value, plainPorts({ snapshot: snapshotOf([]) }))
  expect(printStartupLines(server).trimEnd().split('\n')).toEqual(lines)
})
