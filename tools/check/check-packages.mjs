// Holds the packed tarballs to what their users meet: publint on all of them, and on the libraries attw, which resolves
// every entry as TypeScript would. `node tools/check/check-packages.mjs`.

import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { checkPackage, createPackageFromTarballData } from '@arethetypeswrong/core'
import { publint } from 'publint'
import { formatMessage } from 'publint/utils'
import { sharedTarballs } from '../release/shared-tarballs.mjs'

const executables = /^kubewire-(?:\d|(?:coredns|kube-proxy|ingress)-ts-)/

const tarballs = sharedTarballs()
// Executables have no entries.
const libraries = tarballs.filter((path) => !executables.test(basename(path)))
const faults = (
  await Promise.all([
    ...tarballs.map(lintTarball),
    ...libraries.map(resolveEntries),
    tarballs.flatMap(contentFaults),
    tarballs.flatMap(versionFaults),
    tarballs.flatMap((path) => unpackedFaults(path, libraries.includes(path))),
  ])
).flat()
for (const fault of faults) console.log(fault)
console.log(`${tarballs.length} tarballs, ${faults.length} faults`)
process.exitCode = faults.length > 0 ? 1 : 0

/** README, LICENSE and what runs are inside; tests, build caches and somebody's own files are not. */
function contentFaults(path) {
  const files = execFileSync('tar', ['-tzf', path], { encoding: 'utf8' }).split('\n').filter(Boolean)
  const wanted = [
    'README.md',
    'LICENSE',
    'package.json',
    ...(executables.test(basename(path)) ? ['dist/third-party.txt'] : []),
  ]
  const missing = wanted.filter((file) => !files.includes(`package/${file}`)).map((file) => `${file} is missing`)
  const known = /^package\/(?:(?:dist|src|daemons)\/|README\.md$|LICENSE$|package\.json$)/
  const unwanted = files.filter(
    (file) => !known.test(file) || /\.test(-d)?\.ts$|\.tsbuildinfo$|\/(?:testdata|fixtures)\//.test(file),
  )
  return [...missing, ...unwanted.map((file) => `${file} should not be there`)].map(
    (text) => `${basename(path)}: ${text}`,
  )
}

function unpackedFaults(path, isLibrary) {
  const scratch = mkdtempSync(join(tmpdir(), 'kubewire-unpacked-'))
  try {
    execFileSync('tar', ['-xzf', path, '-C', scratch, '--strip-components=1'])
    const faults = [...deadLinks(scratch), ...(isLibrary ? unreachedFiles(scratch) : [])]
    return faults.map((text) => `${basename(path)}: ${text}`)
  } finally {
    rmSync(scratch, { recursive: true })
  }
}

function deadLinks(directory) {
  const links = readFileSync(join(directory, 'README.md'), 'utf8').matchAll(/\]\((?![a-z]+:|#)([^)#\s]+)/g)
  return [...links]
    .filter(([, target]) => target.startsWith('..') || !existsSync(join(directory, target)))
    .map(([, target]) => `the README's link to ${target} is dead`)
}

/** The modules that no entry imports, such as fixtures of tests, and those that are imported but not there. */
function unreachedFiles(directory) {
  const { exports, bin = {} } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))
  const moduleOf = (file) =>
    /^(?:\.\/)?(?:src|dist)\/(?!joined\/|cjs\/|bin\/)(.*?)(?:\.d)?\.[jt]s(?:\.map)?$/.exec(file)?.[1]
  const modulesOnly = Object.values(exports).map((entry) => (entry.default?.module ?? entry.module) || entry)
  // A launcher in dist/bin starts the module of its name.
  const entries = [...modulesOnly, ...Object.values(bin).map((file) => file.replace('dist/bin/', 'dist/'))]
  const reached = new Set(entries.flatMap((file) => moduleOf(file) ?? []))
  const missing = []
  for (const name of reached) {
    const source = join(directory, 'src', `${name}.ts`)
    if (!existsSync(source)) missing.push(`src/${name}.ts is imported, but missing`)
    else
      for (const [, target] of readFileSync(source, 'utf8').matchAll(/(?:from |import ?\(?|URL\()'(\.[^']*)\.ts'/g))
        reached.add(join(dirname(name), target))
  }
  const modules = new Set(readdirSync(directory, { recursive: true }).flatMap((file) => moduleOf(file) ?? []))
  return [...missing, ...[...modules].filter((name) => !reached.has(name)).map((name) => `no entry reaches ${name}`)]
}

/** Our packages ask for each other in their own version. */
function versionFaults(path) {
  const { version, peerDependencies = {} } = JSON.parse(execFileSync('tar', ['-xOzf', path, 'package/package.json']))
  return Object.entries(peerDependencies)
    .filter(([name, range]) => name.startsWith('@kubewire/') && range !== `^${version}`)
    .map(([name, range]) => `${basename(path)}: asks for ${name} ${range}`)
}

async function lintTarball(path) {
  const bytes = readFileSync(path)
  const tarball = bytes.buffer.slice(bytes.byteOffset, bytes.byteOffset + bytes.byteLength)
  const { messages, pkg } = await publint({ pack: { tarball } })
  return (
    messages
      .map((message) => formatMessage(message, pkg) ?? message.code)
      // Scripts of the page are for browsers, which do not ask whether they are modules.
      .filter((text) => !text.includes('/dist/ui/'))
      .map((text) => `${basename(path)}: ${text}`)
  )
}

/** Every resolution counts, except that the entries for vitest cannot be required, like vitest itself. */
async function resolveEntries(path) {
  const result = await checkPackage(createPackageFromTarballData(new Uint8Array(readFileSync(path))))
  if (!result.types) return [`${basename(path)}: no type declarations`]
  return result.problems
    .filter(({ kind, entrypoint }) => !(kind === 'CJSResolvesToESM' && entrypoint.endsWith('/vitest')))
    .map((problem) => `${basename(path)}: ${JSON.stringify(problem)}`)
}
