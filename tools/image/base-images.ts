// Stand-ins for the `debian` and `node` base images, made from packages so that no image registry is needed.

import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { buildah, commit, withContainer } from './buildah.ts'
import { condaEnvironment } from './cache.ts'
import { bash, run } from './run.ts'

const path = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/** Puts `debian:RELEASE-slim`, `node:VERSION-RELEASE-slim` or `node:VERSION-RELEASE` into the store, unless it is there. */
export async function provideBaseImage(name: string): Promise<void> {
  if (await buildah('inspect', '--type', 'image', name).then(Boolean, () => false)) return
  const [, version, release, slim] = /^(?:debian:|node:([\d.]+)-)([a-z]+)(-slim)?$/.exec(name) ?? []
  if (release === undefined) throw new Error(`There is no stand-in for the base image ${name}`)
  const parent = version === undefined ? 'scratch' : slim ? `debian:${release}-slim` : `${name}-slim`
  if (parent !== 'scratch') await provideBaseImage(parent)
  await withContainer(parent, async (container) => {
    const root = await buildah('mount', container)
    const variables =
      version === undefined
        ? await addDebian(root, release)
        : slim
          ? await addNode(root, version)
          : await addRegistry(root)
    await buildah('config', ...variables.flatMap((variable) => ['--env', variable]), container)
    await commit(container, name)
  })
}

// Like the official image: no documentation, no package cache, and no service starts.
const slimDown = String.raw`cd "$1"
  rm -rf dev/* var/cache/apt/* var/lib/apt/lists/* usr/share/{doc,man,info,locale}/*
  printf '#!/bin/sh\nexit 101\n' > usr/sbin/policy-rc.d && chmod 755 usr/sbin/policy-rc.d .
  { echo force-unsafe-io; printf 'path-exclude /usr/share/%s/*\n' doc man info locale; } > etc/dpkg/dpkg.cfg.d/slim
  { echo 'DPkg::Post-Invoke { "rm -f /var/cache/apt/archives/*.deb"; }; Acquire::Languages "none";'
    echo 'Dir::Cache::pkgcache ""; Dir::Cache::srcpkgcache "";'
    apt-config dump --no-empty Acquire::http Acquire::https Acquire::Check-Valid-Until Acquire::Check-Date || true
  } > etc/apt/apt.conf.d/slim`

async function addDebian(root: string, release: string): Promise<readonly string[]> {
  const mirror = await aptMirror('Debian')
  // The nodejs.org build of Node 26 needs libatomic1.
  const flags = ['--variant=minbase', '--include=libatomic1']
  await run(['unshare', '--mount', 'debootstrap', ...flags, release, root, ...(mirror ? [mirror] : [])])
  // debootstrap configures only the main suite. The official image also has the two suites with updates.
  const sources = join(root, 'etc/apt/sources.list')
  if (mirror) appendFileSync(sources, `deb ${mirror} ${release}-updates main\n`)
  const securityMirror = await aptMirror('Debian-Security')
  if (securityMirror) appendFileSync(sources, `deb ${securityMirror} ${release}-security main\n`)
  else console.error("this machine's apt has no source of Debian's security updates, so the image gets none")
  await bash(slimDown, root)
  return [path]
}

/** Returns the URL from which this machine's apt gets the archive with this label, if it uses that archive. */
async function aptMirror(label: string): Promise<string | undefined> {
  const urls = await run(['apt-get', 'indextargets', '--format', '$(REPO_URI)', `Label: ${label}`]).catch(() => '')
  return /^http\S+/m.exec(urls)?.[0]
}

// The program and its own libraries keep their places relative to each other.
const copyNode = `cd "$1/usr/local" && mkdir -p bin lib/node_modules
  cp "$2/bin/node" bin/
  for library in $(ldd "$2/bin/node" | awk -v prefix="$2/" 'index($3, prefix) == 1 { print $3 }'); do cp -L "$library" lib/; done
  cp -a "$2/lib/node_modules/npm" lib/node_modules/
  for tool in npm npx; do
    sed -i '1c#!/usr/bin/env node' "lib/node_modules/npm/bin/$tool-cli.js"
    ln -s "../lib/node_modules/npm/bin/$tool-cli.js" "bin/$tool"
  done`

async function addNode(root: string, version: string): Promise<readonly string[]> {
  await bash(copyNode, root, await nodePrefix(version))
  return []
}

async function nodePrefix(version: string): Promise<string> {
  const own = dirname(dirname(process.execPath))
  if (process.versions.node.startsWith(`${version}.`)) return own
  if ((await bash('command -v micromamba || true')) !== '') return condaEnvironment([`nodejs=${version}`])
  console.error(
    `micromamba is not installed, so the image gets Node ${process.versions.node} instead of Node ${version}`,
  )
  return own
}

/** Only build stages start from this image. They reach the npm registry as this machine does. */
async function addRegistry(root: string): Promise<readonly string[]> {
  const bundles = ['/etc/ssl/certs/ca-certificates.crt', process.env['NODE_EXTRA_CA_CERTS'] ?? ''].filter(existsSync)
  writeFileSync(join(root, 'etc/authorities.pem'), bundles.map((file) => readFileSync(file, 'utf8')).join('\n'))
  const registry = (await run(['npm', 'config', 'get', 'registry'])).trim()
  return ['NODE_EXTRA_CA_CERTS=/etc/authorities.pem', `npm_config_registry=${registry}`]
}
