// `pnpm originals`: builds the referees (CoreDNS, kube-proxy, kube-apiserver, kubectl, etcd, helm, ingress2gateway) from
// the versions in the go.mod files of test/originals into the ignored folder test/originals/bin. About ten minutes on two cores
// the first time. Plain Node without dependencies.

import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { converterBuild, removeSubstitutes } from './upstream-programs.mjs'

const dir = join(dirname(dirname(dirname(fileURLToPath(import.meta.url)))), 'test/originals')
/** ingress-nginx refuses an API server that calls itself v0.0.0-master. */
const linkerFlags = '-X k8s.io/component-base/version.gitVersion=v1.37.4'

process.exitCode = main()

function main() {
  const reason = whyNoGo()
  if (reason !== undefined) {
    console.log(`the upstream programs are not built: ${reason}`)
    return 1
  }
  removeSubstitutes()
  console.log('building the upstream programs into test/originals/bin')
  const builds = [
    ['build', '-ldflags', linkerFlags, '-o', 'bin/', 'tool'],
    converterBuild(join(dir, 'bin/ingress2gateway')),
  ]
  for (const args of builds) {
    const { status } = spawnSync('go', args, { cwd: dir, stdio: 'inherit' })
    if (status !== 0) return status ?? 1
  }
  console.log(readdirSync(join(dir, 'bin')).join(' '))
  return existsSync(join(dir, 'bin/coredns')) ? 0 : 1
}

/** Why the originals cannot be built here, or undefined. */
function whyNoGo() {
  const version = spawnSync('go', ['env', 'GOVERSION'], { encoding: 'utf8' })
  if (version.error !== undefined) return 'Go 1.27 or newer is needed and there is no go'
  const [major = 0, minor = 0] = version.stdout.replace('go', '').split('.').map(Number)
  const isNew = major > 1 || (major === 1 && minor >= 27)
  return isNew ? undefined : `Go 1.27 or newer is needed, this is ${version.stdout.trim()}`
}
