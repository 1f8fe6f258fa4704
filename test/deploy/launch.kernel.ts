// deploy/launch under a Pod's usual security context: not root, no new privileges, and low ports privileged.

import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { run } from '../../tools/image/run.ts'
import { whyNoNetns } from '../harness/netns.ts'

const main = `require('node:net').createServer().listen(53)
  .on('listening', () => { console.log('listening', ...process.execArgv, process.argv[2]); process.exit() })
  .on('error', (error) => console.log(error.code))`

// The image's files, in a mount namespace of the test's own. Like a container runtime, the last setpriv still has the
// capability when it executes the entrypoint, but passes on neither an inheritable nor an ambient one.
const container = `
  mount -t tmpfs -o mode=755 tmpfs /opt && cd /opt && mkdir bin libexec
  cat <&3 > bin/node && cat <&4 > launch && chmod 755 bin/node launch && cat > main.js
  cp /bin/sh /usr/bin/setpriv libexec
  setcap cap_net_bind_service=+p libexec/sh cap_net_bind_service=+p libexec/setpriv
  mount --bind /opt /usr/local
  export KUBEWIRE_V8_FLAGS=--no-memory-reducer-for-small-heaps
  exec /usr/bin/setpriv --reuid 65534 --no-new-privs --inh-caps -all --bounding-set "$3" /opt/launch 'one argument'`

const launch = (capabilities: string) =>
  run(
    [
      'unshare',
      '--mount',
      '--net',
      'sh',
      '-ec',
      `exec 3< "$1" 4< "$2"; ${container}`,
      'sh',
      process.execPath,
      join(import.meta.dirname, '../../deploy/launch'),
      capabilities,
    ],
    { input: main },
  )

describe.skipIf(whyNoNetns() !== undefined)('the launcher of the images', () => {
  it('passes NET_BIND_SERVICE on to Node', async () => {
    expect(await launch('-all,+net_bind_service')).toBe('listening --no-memory-reducer-for-small-heaps one argument\n')
  })

  it('still starts Node when every capability is dropped', async () => {
    expect(await launch('-all')).toBe('EACCES\n')
  })
})
