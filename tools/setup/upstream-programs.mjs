// The upstream programs for a test run that has no time for `pnpm originals`: Kubernetes, etcd and helm from conda-forge,
// and from Go ingress2gateway and a CoreDNS with fewer plugins. Plain Node without dependencies, so that it runs during the set-up.

import { spawn } from 'node:child_process'
import { existsSync, lstatSync, mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { quoteWord } from './shell-words.mjs'

const originals = fileURLToPath(new URL('../../test/originals', import.meta.url))
export const cache = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'kubewire')
const conda = join(cache, 'upstream-1.34')
const coredns = join(cache, 'coredns-core')
const converter = join(cache, 'ingress2gateway-1.2.0')
/** Without optimization and debug information, a build is faster. */
const quickBuild = ['-gcflags=all=-N -l -dwarf=false', '-ldflags=-s -w']
const condaPackages = [
  'kubernetes-server=1.34',
  'kubernetes-node=1.34',
  'kubernetes-client=1.34',
  'kubernetes-helm=4.2',
  'etcd',
]

/** The name in test/originals/bin → the program that may take its place. */
const substitutes = new Map([
  ['coredns', coredns],
  ['ingress2gateway', converter],
  ['server', join(conda, 'bin/etcd')],
  ...['helm', 'kube-apiserver', 'kube-proxy', 'kubectl'].map((name) => [name, join(conda, 'bin', name)]),
])

const place = (name) => join(originals, 'bin', name)

/** The programs that test/originals/bin lacks. */
export function missingUpstreamPrograms() {
  return [...substitutes.keys()].filter((name) => !existsSync(place(name)))
}

/** Starts the downloads and the build at once, and links the results into test/originals/bin. */
export async function provideUpstreamPrograms() {
  removeSubstitutes()
  const missing = missingUpstreamPrograms()
  const needsConda = missing.some(
    (name) => substitutes.get(name).startsWith(conda) && !existsSync(substitutes.get(name)),
  )
  if (missing.length > 0)
    console.log(`getting ${missing.join(', ')} with micromamba and Go; to remove them, delete ${cache}`)
  // One build after the other, so that the second finds the standard library in Go's cache.
  const builds = [
    ...(missing.includes('coredns') ? [['build', ...quickBuild, '-o', coredns, './coredns-core']] : []),
    ...(missing.includes('ingress2gateway') ? [converterBuild(converter)] : []),
  ]
  await Promise.all([needsConda && installFromConda(conda, condaPackages), runEachTwice('go', builds)])
  mkdirSync(join(originals, 'bin'), { recursive: true })
  for (const name of missing) if (existsSync(substitutes.get(name))) symlinkSync(substitutes.get(name), place(name))
}

/**
 * The arguments of `go` that build ingress2gateway, in test/originals. It needs its own versions of the Kubernetes modules.
 *
 * @param {string} output
 */
export function converterBuild(output) {
  return ['build', '-C', 'ingress2gateway', ...quickBuild, '-o', output, 'tool']
}

/** Benchmarks and conformance runs must not take the substitutes for the versions in go.mod. */
export function removeSubstitutes() {
  for (const name of substitutes.keys())
    if (lstatSync(place(name), { throwIfNoEntry: false })?.isSymbolicLink()) rmSync(place(name))
}

/**
 * @param {string} directory
 * @param {readonly string[]} packages
 */
export function installFromConda(directory, packages) {
  const channel = ['--override-channels', '--channel', 'conda-forge']
  return runEachTwice('micromamba', [['create', '-qy', '-p', directory, ...channel, ...packages]])
}

/** A download may fail once. One shell runs and repeats the commands, because this process is blocked during the set-up. */
function runEachTwice(program, argumentLists) {
  const stdio = ['ignore', 'inherit', 'inherit']
  const commands = argumentLists.map((args) => [program, ...args].map(quoteWord).join(' '))
  const script = commands.map((command) => `${command} || ${command}`).join('\n')
  const child = spawn('sh', ['-c', script], { cwd: originals, stdio })
  return new Promise((resolve) => child.once('close', resolve).once('error', resolve))
}
