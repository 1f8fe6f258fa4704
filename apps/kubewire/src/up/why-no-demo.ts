// What keeps the real demo from running here, as sentences with the way out.

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { installHint } from './install-hint.ts'
import { quoteWord, sudoPrefix } from './world.ts'

/** One remedy, or nothing when everything is there. */
export function whyNoDemo(): string | undefined {
  if (process.platform !== 'linux') return 'The proxy and the ingress run only on Linux.'
  if (process.getuid?.() !== 0) {
    // `npm run demo` names its own script, which also installs what is missing.
    const command = process.env['KUBEWIRE_DEMO_AS_ROOT'] ?? `sudo ${process.argv.map(quoteWord).join(' ')}`
    return `The whole cluster needs root. To run it instead:\n  ${command}`
  }
  const missing = [...needed].filter(([program]) => !hasProgram(program)).map(([, name]) => name)
  if (missing.length > 0)
    return `The whole cluster needs more programs. ${howToInstall([...missing, ...(hasNginx() ? [] : ['nginx'])])}`
  const probe = `kw${process.pid}-probe`
  const made = spawnSync('ip', ['netns', 'add', probe], { encoding: 'utf8' })
  spawnSync('ip', ['netns', 'del', probe])
  if (made.status === 0) return undefined
  return `The whole cluster needs the capabilities SYS_ADMIN and NET_ADMIN, as in a container with --privileged (${made.stderr.trim()}).`
}

/** The remedy if the demo must run without ingress-ts. */
export function whyNoIngress(): string | undefined {
  if (hasNginx()) return undefined
  return `ingress-ts does not run: it needs nginx with the Lua, headers-more and stream modules, which Debian 12 and Ubuntu 24.04 have. ${howToInstall(['nginx'])}`
}

function howToInstall(packages: readonly string[]): string {
  return `On Debian:\n  ${sudoPrefix()}sh -c ${quoteWord(installHint(packages))}`
}

/** Whether this machine has nginx, with the modules that ingress-ts loads. */
export function hasNginx(): boolean {
  const modules = ['http_lua', 'http_headers_more_filter', 'stream']
  return modules.every((name) => existsSync(`/usr/lib/nginx/modules/ngx_${name}_module.so`)) && hasProgram('nginx')
}

/** Whether a program is on PATH. */
export function hasProgram(program: string): boolean {
  return spawnSync(program, ['-V'], { stdio: 'ignore' }).error === undefined
}

// Program → Debian package.
const needed = new Map([
  ['ip', 'iproute2'],
  ['iptables', 'iptables'],
  ['iptables-restore', 'iptables'],
  ['conntrack', 'conntrack'],
  ['dig', 'bind9-dnsutils'],
  ['curl', 'curl'],
])
