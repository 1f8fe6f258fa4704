// `npm run release -- REGISTRY`: builds the three images, and pushes them with Helm charts that name them. The release
// workflows run it too. Plain Node without dependencies, so a fresh clone needs no installation.

import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { archiveOf, findArchives, otherArchives } from './release/archives.mjs'
import { architecturesInUse, planRelease } from './release/plan-release.mjs'
import { Registry } from './release/registry.mjs'
import { capture, requirePrograms, run } from './release/run.mjs'
import { stageChart } from './release/stage-chart.mjs'

const usage = `usage: npm run release -- REGISTRY [flags]     such as registry.example.org/kubewire
       npm run release -- --build-to DIR [flags]

  --rebuild          push a new build of a version that the registry has, under tags of its own
  --builder PROGRAM  docker (default), podman or buildah
  --arch ARCH        amd64 or arm64; repeat it for both. Default: as the registry's newest image, or else this machine's
  --label KEY=VALUE  a label for the images; repeatable
  --build-to DIR     only build, and save the images as DIR/DAEMON-ARCH.tar
  --from DIR         push the images that --build-to saved, instead of building
  --flat             push each chart to REGISTRY/DAEMON-chart, for a registry that allows two path parts, such as Docker Hub
  --plain-http       the registry has no TLS
  --unreleased       push although CHANGELOG.md has changes that the version lacks; for a test registry`

const options = {
  rebuild: { type: 'boolean', default: false },
  builder: { type: 'string', default: 'docker' },
  arch: { type: 'string', multiple: true },
  label: { type: 'string', multiple: true, default: [] },
  'build-to': { type: 'string' },
  from: { type: 'string' },
  flat: { type: 'boolean', default: false },
  'plain-http': { type: 'boolean', default: false },
  unreleased: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
}
const root = fileURLToPath(new URL('..', import.meta.url))
const daemons = ['kube-proxy-ts', 'coredns-ts', 'ingress-ts']
const supportedArchitectures = ['amd64', 'arm64']
const ownArchitecture = process.arch === 'x64' ? 'amd64' : process.arch
const registryName = /^[a-z0-9.-]+(?::\d+)?(?:\/[a-z0-9._-]+)*$/
const { version } = JSON.parse(readFileSync(join(root, 'apps/kubewire/package.json'), 'utf8'))

const scratch = mkdtempSync(join(tmpdir(), 'kubewire-release-'))
try {
  main()
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
} finally {
  rmSync(scratch, { recursive: true })
}

function main() {
  const { values: flags, positionals } = parseArgs({ options, allowPositionals: true })
  if (flags.help) return console.log(usage)
  const isBuildOnly = flags['build-to'] !== undefined
  if (positionals.length !== (isBuildOnly ? 0 : 1)) throw new Error(usage)
  const unsupported = flags.arch?.find((arch) => !supportedArchitectures.includes(arch))
  if (unsupported !== undefined)
    throw new Error(`--arch takes ${supportedArchitectures.join(' or ')}; got "${unsupported}"`)
  if (isBuildOnly) {
    for (const daemon of daemons)
      buildImage(daemon, flags.arch ?? [ownArchitecture], givenPath(flags['build-to']), flags)
    return
  }
  const name = positionals[0].replace(/\/$/, '')
  if (!registryName.test(name))
    throw new Error(`expected a host and a path in lower case, without a scheme; got "${name}"`)
  if (!flags.unreleased && /^## Unreleased$/m.test(readFileSync(join(root, 'CHANGELOG.md'), 'utf8')))
    throw new Error(
      `CHANGELOG.md has unreleased changes, so this is not version ${version}; check out a release, or pass --unreleased`,
    )
  publish(name, flags)
}

function publish(name, flags) {
  requirePrograms(['skopeo', 'helm'])
  const registry = new Registry(name, { isPlainHttp: flags['plain-http'], isFlat: flags.flat })
  const published = new Map(daemons.map((daemon) => [daemon, registry.published(daemon, version)]))
  const { tag, movingTag, chartVersion } = planRelease(version, flags.rebuild, [...published.values()])
  if (flags.rebuild && [...published.values()].every(({ newestChart }) => newestChart === undefined))
    console.error(
      `warning: ${registry.chart('DAEMON')} has no chart of this version. Did the release use --flat as you do?`,
    )

  if (flags.from !== undefined) {
    const allowed = flags.arch ?? supportedArchitectures
    for (const file of otherArchives(givenPath(flags.from), daemons, allowed))
      console.error(`skipping ${file}: its name is not DAEMON-ARCH.tar for ${allowed.join(' or ')}`)
  }
  const unpushed = daemons.filter((daemon) => !published.get(daemon).imageTags.includes(tag))
  const archives = new Map()
  for (const daemon of unpushed) {
    const needed = flags.arch ?? architecturesInUse(published.get(daemon), [...published.values()])
    archives.set(daemon, provideArchives(daemon, needed, flags))
  }
  for (const [daemon, files] of archives) registry.pushImage(daemon, tag, files)

  // Only now, so that no chart ever names an image that is not there.
  for (const daemon of daemons) {
    registry.addTag(daemon, tag, movingTag)
    if (published.get(daemon).newestChart?.appVersion === tag) continue
    const chartName = registry.chartName(daemon)
    const chart = stageChart(daemon, scratch, { registry: name, tag, chartVersion, chartName })
    capture('helm', ['package', chart, '--destination', scratch])
    registry.pushChart(join(scratch, `${chartName}-${chartVersion}.tgz`))
  }

  console.log()
  for (const daemon of daemons) {
    const note = archives.has(daemon) ? '' : ' (was there already, and is unchanged; --rebuild pushes a new build)'
    console.log(`image ${name}/${daemon}:${tag} for ${registry.architectures(daemon, tag).join(' and ')}${note}`)
    console.log(`chart oci://${registry.chart(daemon)} --version ${chartVersion}`)
  }
}

/**
 * @param {string} daemon
 * @param {readonly string[]} needed - architectures; may be empty
 * @returns {string[]} one file for each architecture
 */
function provideArchives(daemon, needed, flags) {
  if (needed.length > 1) requirePrograms(['buildah'])
  if (flags.from === undefined)
    return buildImage(daemon, needed.length > 0 ? needed : [ownArchitecture], scratch, flags)
  return findArchives(daemon, givenPath(flags.from), { version, needed, allowed: flags.arch ?? supportedArchitectures })
}

/**
 * @param {string} daemon
 * @param {readonly string[]} architectures
 * @param {string} directory
 * @returns {string[]} one file for each architecture
 */
function buildImage(daemon, architectures, directory, { builder, label: labels }) {
  requirePrograms([builder])
  mkdirSync(directory, { recursive: true })
  // Cached layers and base images would keep the packages of an earlier build, without their security fixes.
  const flags = ['--pull', '--no-cache', ...labels.flatMap((label) => ['--label', label])]
  const dockerfile = join(root, 'deploy', daemon, 'Dockerfile')
  return architectures.map((arch) => {
    const [image, file] = [`${daemon}:${arch}`, archiveOf(daemon, arch, directory)]
    run(builder, ['build', ...flags, '--platform', `linux/${arch}`, '--file', dockerfile, '--tag', image, root])
    rmSync(file, { force: true })
    run(builder, builder === 'buildah' ? ['push', image, `docker-archive:${file}`] : ['save', '--output', file, image])
    return file
  })
}

/** npm starts a script in the checkout, wherever it was called. */
function givenPath(path) {
  return resolve(process.env['INIT_CWD'] ?? '', path)
}
