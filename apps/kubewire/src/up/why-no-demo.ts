// Checks whether this machine can run the full demo of `kubewire up`, a cluster in Linux network namespaces, and tells
// the user how to get what is missing. nginx is checked separately, because only ingress-ts, the ingress controller,
// needs it.

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { shellQuote, sudoPrefix } from './context.ts'
import { aptInstallCommand } from './install-hint.ts'

/** Returns why the full demo cannot run, or `undefined` if nothing is missing except possibly nginx. */
export function whyFullDemoCannotRun(): string | undefined {
  if (process.platform !== 'linux') return 'The proxy and the ingress run only on Linux.'
  if (process.getuid?.() !== 0) {
    // `npm run demo` sets this variable to its own script, which also installs missing programs.
    const command = process.env['KUBEWIRE_DEMO_AS_ROOT'] ?? `sudo ${process.argv.map(shellQuote).join(' ')}`
    return `The whole cluster needs root. To run it instead:\n  ${command}`
  }
  const missingPackages = [...requiredPrograms].filter(([program]) => !hasProgram(program)).map(([, name]) => name)
  // A missing nginx is added to the hint, so that one command installs everything.
  if (missingPackages.length > 0)
    return `The whole cluster needs more programs. ${howToInstall([...missingPackages, ...(hasNginx() ? [] : ['nginx'])])}`
  // Root in a container may lack the capabilities to create a network namespace, so try it.
  const probe = `kw${process.pid}-probe`
  const creation = spawnSync('ip', ['netns', 'add', probe], { encoding: 'utf8' })
  spawnSync('ip', ['netns', 'del', probe])
  if (creation.status === 0) return undefined
  return `The whole cluster needs the capabilities SYS_ADMIN and NET_ADMIN, as in a container with --privileged (${creation.stderr.trim()}).`
}

/** Returns how to install nginx if it or a required module is missing, and otherwise `undefined`. */
export function whyIngressCannotRun(): string | undefined {
  if (hasNginx()) return undefined
  return `ingress-ts does not run: it needs nginx with the Lua, headers-more and stream modules, which Debian 12 and Ubuntu 24.04 have. ${howToInstall(['nginx'])}`
}

function howToInstall(packages: readonly string[]): string {
  return `On Debian:\n  ${sudoPrefix()}sh -c ${shellQuote(aptInstallCommand(packages))}`
}

/** Reports whether nginx is on PATH, and the modules that ingress-ts loads are in Debian's module directory. */
export function hasNginx(): boolean {
  const modules = ['http_lua', 'http_headers_more_filter', 'stream']
  return modules.every((name) => existsSync(`/usr/lib/nginx/modules/ngx_${name}_module.so`)) && hasProgram('nginx')
}

/** Reports whether a program is on PATH, by trying to start it. */
export function hasProgram(program: string): boolean {
  return spawnSync(program, ['-V'], { stdio: 'ignore' }).error === undefined
}

// The programs that the full demo needs, each with its Debian package.
const requiredPrograms = new Map([
  ['ip', 'iproute2'],
  ['iptables', 'iptables'],
  ['iptables-restore', 'iptables'],
  ['conntrack', 'conntrack'],
  ['dig', 'bind9-dnsutils'],
  ['curl', 'curl'],
])
