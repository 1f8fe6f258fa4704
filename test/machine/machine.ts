// A node whose parts can fail, for one daemon that runs as an ordinary user. Its disk is a small tmpfs in a mount namespace
// of its own, its programs are behind scripts, and its limits are those of its process, so no fault reaches anything else.

import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { createMiniCluster } from '../conformance/proxy/cluster.ts'
import { bundleDaemon, type DaemonName, startDaemon } from '../harness/daemon.ts'
import { mustRun, type RunningProgram, startProgram } from '../harness/process.ts'
import { createTestNode, type TestNode } from '../transitions/node.ts'

/** Begins a fault, and resolves to what ends it. */
type Fault = (pid: number) => Promise<() => unknown>

export interface Machine extends TestNode {
  /** Holds the log, and the run directory of the ingress. */
  readonly disk: string
  /** Holds configuration files, and the scripts in front of programs. */
  readonly files: string
  readonly faults: { readonly [name: string]: Fault }
  commandOf(daemon: DaemonName): Promise<readonly string[]>
  start(command: readonly string[]): RunningProgram
  log(): string
}

const asUser = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']
const capabilities = ['--inh-caps=+net_admin,+net_raw', '--ambient-caps=+net_admin,+net_raw']

export async function createMachine(): Promise<Machine> {
  const node = await createTestNode((netns) => createMiniCluster(netns))
  const { netns, directory } = node
  const at = (name: string): string => join(directory, name)
  const [disk, files] = [at('disk'), at('files')]
  for (const path of [disk, files]) mkdirSync(path)
  writeFileSync(at('kubeconfig'), readFileSync(node.cluster.kubeconfig))
  writeFileSync(at('resolv.conf'), 'nameserver 127.0.0.53\noptions timeout:2 attempts:1\n')
  writeFileSync(at('names'), '.:53 {\nbind 127.0.0.53\nhosts /dev/null {\n10.244.1.5 assets.example.test\n}\n}\n')
  writeFileSync(
    at('clock.cjs'),
    `const { now } = Date\nDate.now = () => now() + 3.6e6 * require('fs').existsSync('${at('stepped')}')`,
  )
  for (const program of ['iptables-restore', 'nft', 'nginx']) {
    const script = `#!/bin/sh\n[ -e ${at('killed')} ] && kill -9 $$\nPATH=\${PATH#*:} exec ${program} "$@"\n`
    writeFileSync(join(files, program), script, { mode: 0o755 })
  }
  const isReady = (one: RunningProgram): boolean => one.output().includes('CoreDNS-')
  const names = await startDaemon({ daemon: 'coredns-ts', netns, args: ['-conf', at('names')], isReady })
  const mounts = `mount -t tmpfs -o size=8m,mode=777 disk ${disk}; mount --bind ${at('resolv.conf')} /etc/resolv.conf`
  const holder = netns.start({ program: 'sh', args: ['-ec', `${mounts}; echo mounted; exec cat`] })
  await holder.waitUntil(() => holder.output().includes('mounted'))
  const inside = (words: readonly string[]) => ({
    program: 'nsenter',
    args: ['-t', `${holder.pid}`, '-m', '-n', ...words],
  })
  const shell = (line: string): Promise<string> => mustRun(inside(['sh', '-c', line]))
  const byShell =
    (begin: string, end: string): Fault =>
    () =>
      shell(begin).then(() => () => shell(end))
  const byFile =
    (name: string): Fault =>
    async () => {
      writeFileSync(at(name), '')
      return () => rmSync(at(name))
    }
  const byLimit =
    (name: string, value: number): Fault =>
    async (pid) => {
      const prlimit = `${[...asUser, 'prlimit'].join(' ')} --pid ${pid} --${name}`
      const before = (await shell(`${prlimit} --noheadings --output SOFT`)).trim()
      return byShell(`${prlimit}=${value}:`, `${prlimit}=${before}: || true`)(pid)
    }
  const setModes = (mode: number): void => {
    for (const name of readdirSync(files)) chmodSync(join(files, name), mode)
  }
  const onDisk = (name: string): string => readFileSync(`/proc/${holder.pid}/root${disk}/${name}`, 'utf8')
  return {
    ...node,
    disk,
    files,
    log: () => onDisk('log'),
    async commandOf(daemon) {
      cpSync(dirname(await bundleDaemon(daemon)), at('bundle'), { recursive: true })
      writeFileSync(at('package.json'), '{"type":"module"}')
      return [process.execPath, '--require', at('clock.cjs'), at('bundle/main.js')]
    },
    start([program = '', ...args]) {
      // The user may not enter the directory of the program.
      const own = at(`program-${readdirSync(directory).length}`)
      const user = [...asUser, ...capabilities, 'sh', '-c', `exec "$0" "$@" >> ${disk}/log 2>&1`, own, ...args]
      const env = { PATH: `${files}:/usr/sbin:/usr/bin:/sbin:/bin`, POD_NAME: 'edge-0', POD_NAMESPACE: 'shop' }
      return startProgram({
        ...inside(['sh', '-ec', `: > ${own}; mount --bind "$0" ${own}; exec "$@"`, program, ...user]),
        env,
      })
    },
    faults: {
      'a full disk': byShell(`cat /dev/zero > ${disk}/filler; yes '' >> ${disk}/log; true`, `rm ${disk}/filler`),
      'a read-only disk': byShell(`mount --bind -o ro ${disk} ${disk}`, `umount -l ${disk}`),
      'no descriptors': byLimit('nofile', 3),
      'no fork': byLimit('nproc', 1),
      'no fork in nginx': () => byLimit('nproc', 1)(Number(onDisk('run/nginx.pid'))),
      'killed children': byFile('killed'),
      'a stepped clock': byFile('stepped'),
      async 'silent DNS'() {
        process.kill(names.pid, 'SIGSTOP')
        return () => process.kill(names.pid, 'SIGCONT')
      },
      async 'a wrong file mode'() {
        setModes(0o711)
        return () => setModes(0o755)
      },
    },
  }
}
