// The Debian packages that the demo and the tests need: what is missing, and how it gets installed.
// Plain Node without dependencies: this runs before anything is installed. `node tools/setup/system-packages.mjs [NAME…]`
// installs what is missing as root, and otherwise prints the command; `--check` only looks.

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { withoutNewServices } from './services.mjs'
import { nodeAsRoot } from './shell-words.mjs'

/** Debian 12 package → what needs it. */
export const systemPackages = new Map([
  ['nginx', 'ingress-ts runs it'],
  ['libnginx-mod-http-ndk', 'the Lua module needs it'],
  ['libnginx-mod-http-lua', 'endpoints, certificates and routes change without a reload'],
  ['libnginx-mod-stream', 'TCP and UDP services'],
  ['libnginx-mod-stream-js', 'their endpoints change without a reload'],
  ['libnginx-mod-http-headers-more-filter', 'custom and cleared headers'],
  ['lua-resty-core', 'the Lua module needs it'],
  ['lua-resty-lrucache', 'lua-resty-core needs it'],
  ['lua-cjson', 'our Lua code reads JSON'],
  ['iptables', 'kube-proxy-ts writes rules with it'],
  ['nftables', 'tests look at what the kernel holds'],
  ['conntrack', 'kube-proxy-ts removes stale UDP flows with it'],
  ['nfacct', 'kube-proxy-ts counts dropped packets by name with it; rules do without where it is missing'],
  ['ipset', 'kube-proxy-ts removes the sets of IPVS mode with it'],
  ['iproute2', 'network namespaces'],
  ['procps', 'sysctl settings in namespaces'],
  ['kmod', 'loads kernel modules where that is allowed'],
  ['bind9-dnsutils', 'dig, in the tour of the demo'],
  ['curl', 'the tour of the demo'],
  ['openssl', 'certificates in tests'],
])

/** The same for what only the tests need. In CI, they find no program that is not listed (known-programs.ts). */
export const testPackages = new Map([
  ['git', 'tests of kubewire diff, installing from git'],
  ['libcap2-bin', "setcap, for the test of the images' launcher"],
  ['sudo', "a test follows the demo's advice, as a user who exists only in that test"],
  ['wrk', 'load during reloads'],
  ['gunicorn', 'a backend that is not written for Node'],
  ['php-fpm', 'a FastCGI backend'],
  ['redis-server', 'a backend behind a listener that terminates TLS'],
  ['redis-tools', 'redis-cli, its client'],
  ['chromium', 'tests of the page of kubewire ui'],
  ['patchelf', 'the nginx of Debian testing runs with its own libraries'],
  ['lua-check', 'lint of Lua files'],
  ['prometheus', 'promtool tests the alerts'],
  ['unbound', 'an upstream name server'],
  ['knot', 'an upstream name server'],
])

/** The same for building the images. */
export const imagePackages = new Map([
  ['buildah', 'builds the Dockerfiles'],
  ['debootstrap', 'the base images'],
])

/** The packages that are not installed, or undefined where this is no Debian system. */
export function missingPackages(wanted = systemPackages) {
  const names = [...wanted.keys()]
  const query = spawnSync('dpkg-query', ['-W', '-f=${Package} ${db:Status-Status}\n', ...names], { encoding: 'utf8' })
  if (query.error !== undefined) return undefined
  const installed = new Set(query.stdout.split('\n').filter((line) => line.endsWith(' installed')))
  return names.filter((name) => !installed.has(`${name} installed`))
}

/** The command that installs packages, as a person would type it. */
export function installCommand(names) {
  return `apt-get update && apt-get install -y --no-install-recommends ${names.join(' ')}`
}

/**
 * Installs what is missing if that is possible here, and says what it does.
 *
 * @param {(line: string) => void} say
 * @returns {readonly string[]} what is still missing afterwards; unknown counts as nothing missing
 */
export function installMissingPackages(say, wanted = systemPackages) {
  if (wanted.size === 0) return []
  const missing = missingPackages(wanted)
  if (missing === undefined) {
    say(`this is not a Debian system; install the equivalents of: ${[...wanted.keys()].join(' ')}`)
    return []
  }
  if (missing.length === 0) return []
  const list = missing.map((name) => `  ${name}: ${wanted.get(name)}`).join('\n')
  if (process.getuid?.() !== 0) {
    const command = nodeAsRoot([fileURLToPath(import.meta.url), ...missing])
    say(`missing Debian packages:\n${list}\nto install them without enabling a service:\n  ${command}`)
    return missing
  }
  say(`installing these Debian packages, without starting or enabling a service:\n${list}`)
  say(`to remove them later:\n  apt-get remove --autoremove ${missing.join(' ')}`)
  install(say, missing)
  const left = missingPackages(wanted) ?? []
  if (left.length > 0) say(`not installed: ${left.join(' ')}`)
  return left
}

/**
 * Installs its arguments. One broken source fails the update, although the others may have the packages. apt-get installs
 * nothing if one package is unavailable, and exits with 100, so each then gets a call of its own.
 */
export const installScript = `exec 2>&1; apt-get update -q
add() { apt-get install -qy --no-install-recommends --no-remove "$@"; }
add "$@"; status=$?
if [ $status = 100 ] && [ $# -gt 1 ]; then for name; do add "$name"; done; fi
exit $status`

/**
 * Shows the output of apt-get only if it fails.
 *
 * @param {(line: string) => void} say
 * @param {readonly string[]} names
 */
function install(say, names) {
  const env = { ...process.env, PATH: withSbin(), DEBIAN_FRONTEND: 'noninteractive', NEEDRESTART_SUSPEND: '1' }
  // Ctrl-C ends apt-get. This process must outlive it, to undo the changes to services.
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP']
  const ignore = () => {}
  for (const name of signals) process.on(name, ignore)
  let result
  const disabled = withoutNewServices(() => {
    result = spawnSync('sh', ['-c', installScript, 'sh', ...names], { env, encoding: 'utf8', maxBuffer: 1e8 })
  })
  for (const name of signals) process.off(name, ignore)
  if (result.status !== 0) say(result.stdout)
  if (disabled.length > 0) say(`left disabled: ${disabled.join(', ')}`)
  if (result.signal !== null) process.kill(process.pid, result.signal)
}

/** PATH with the directories of nginx and iptables, which Debian gives to root alone, and without entries that name a file. */
export function withSbin(path = process.env['PATH'] ?? '') {
  const entries = new Set([...path.split(':'), '/usr/local/sbin', '/usr/sbin', '/sbin'])
  const isFile = (entry) => existsSync(entry) && !existsSync(`${entry}/.`)
  return [...entries].filter((entry) => entry !== '' && !isFile(entry)).join(':')
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  const { values, positionals } = parseArgs({ allowPositionals: true, options: { check: { type: 'boolean' } } })
  const wanted = positionals.length > 0 ? new Map(positionals.map((name) => [name, 'requested'])) : systemPackages
  const left = values.check ? (missingPackages(wanted) ?? []) : installMissingPackages(console.log, wanted)
  if (values.check && left.length > 0) console.log(`missing: ${left.join(' ')}\n  ${installCommand(left)}`)
  process.exitCode = left.length > 0 ? 1 : 0
}
