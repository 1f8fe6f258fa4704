// What the release script asks of its programs. `npm run e2e` rehearses it with the real ones.

import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const { version } = JSON.parse(readFileSync('apps/kubewire/package.json', 'utf8'))

/** A skopeo whose registry has one image of each daemon. An image that is no index is for arm64. */
const registryWith = (tag, manifest) => `case "$*" in
  list-tags*/charts/*) echo '{}' ;;
  list-tags*) echo '{"Tags":["${tag}"]}' ;;
  'inspect --raw'*) echo '${JSON.stringify(manifest)}' ;;
  'inspect --config'*) echo '{"architecture":"arm64"}' ;;
esac`
const savedImage = (Labels) => `echo '${JSON.stringify({ architecture: 'amd64', config: { Labels } })}'`
const twoParts = `case "$*" in */charts/*) echo unauthorized >&2; exit 1 ;; esac; ${savedImage({ 'kubewire.version': version })}`
const index = {
  manifests: [
    { platform: { os: 'linux', architecture: 'amd64' } },
    { platform: { os: 'linux', architecture: 'arm64' } },
    { platform: { os: 'unknown', architecture: 'unknown' } },
  ],
}

/** Runs it beside saved images for amd64, with stand-ins for its programs. They note their arguments. */
function release(args, programs = {}, changelog = `## ${version}`) {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-release-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const log = join(directory, 'calls')
  for (const daemon of ['kube-proxy-ts', 'coredns-ts', 'ingress-ts'])
    writeFileSync(join(directory, `${daemon}-amd64.tar`), '')
  writeFileSync(join(directory, 'coredns-ts-aarch64.tar'), '')
  const scripts = Object.entries({
    docker: '',
    helm: '',
    buildah: '',
    skopeo: savedImage({ 'kubewire.version': version }),
    ...programs,
  })
  for (const [name, end] of scripts.filter(([, script]) => script !== undefined))
    writeFileSync(join(directory, name), `#!/bin/sh\necho ${name} "$@" >> ${log}\n${end}\n`, { mode: 0o755 })
  const checkout = join(directory, 'checkout')
  for (const path of ['tools/release.mjs', 'tools/release']) cpSync(path, join(checkout, path), { recursive: true })
  for (const path of ['apps', 'deploy']) symlinkSync(resolve(path), join(checkout, path))
  writeFileSync(join(checkout, 'CHANGELOG.md'), changelog)
  const env = { PATH: directory, INIT_CWD: directory }
  const { status, stderr } = spawnSync(process.execPath, [join(checkout, 'tools/release.mjs'), ...args.split(' ')], {
    env,
    encoding: 'utf8',
  })
  return { status, stderr, calls: existsSync(log) ? readFileSync(log, 'utf8') : '' }
}

it.each([
  ['registry.test/team', 1],
  ['registry.test/team --unreleased', 0],
  ['--build-to out', 0],
])('with unreleased changes, "%s" exits with %i', (args, exitCode) => {
  const { status, calls } = release(args, {}, '## Unreleased\n')
  expect([status, calls === '']).toEqual([exitCode, exitCode === 1])
})

it('builds each image without cached layers or base images', () => {
  const { status, calls } = release('--build-to out --arch arm64')
  expect(status).toBe(0)
  expect(calls.match(/^docker build --pull --no-cache --platform linux\/arm64 /gm)).toHaveLength(3)
  expect(calls.match(/^docker save --output \S+\/out\/[\w-]+-arm64\.tar /gm)).toHaveLength(3)
})

it.each([
  ['a rebuild', '--rebuild', 'amd64 arm64', registryWith(version, index)],
  ['a rebuild', '--rebuild', 'arm64', registryWith(version, {})],
  ['a new version', '--plain-http', 'amd64 arm64', registryWith('0.0.1', index)],
  ['a rebuild', '--rebuild --arch amd64', 'amd64', registryWith(version, index)],
])('%s with %s is for %s', (_name, flags, architectures, skopeo) => {
  const { status, calls } = release(`registry.test/team ${flags}`, { skopeo })
  expect(status).toBe(0)
  expect(calls.match(/(?<=--tag coredns-ts:)\w+/g).join(' ')).toBe(architectures)
})

it.each([
  ['registry.test', /denied\n.*docker login registry.test/, { skopeo: 'echo denied >&2; exit 1' }],
  ['registry.test/team', /unauthorized\n.*add --flat/, { skopeo: twoParts }],
  ['registry.test --from .', /holds version 0.0.1/, { skopeo: savedImage({ 'kubewire.version': '0.0.1' }) }],
  ['registry.test --from .', /holds version 0.3.0 or older/, { skopeo: savedImage(null) }],
  ['https://registry.test', /without a scheme/, {}],
  ['registry.test --arch amd46', /amd64 or arm64/, {}],
  ['registry.test --arch amd64 --arch arm64', /install buildah/, { buildah: undefined }],
  ['registry.test --from absent', /absent does not exist/, {}],
  ['registry.test --from ..', /has no kube-proxy-ts-ARCH.tar/, {}],
  ['registry.test --from . --arch amd64', /holds an image for arm64/, { skopeo: registryWith('0.0.1', {}) }],
  ['registry.test --from . --rebuild', /arm64.tar is missing/, { skopeo: registryWith(version, index) }],
])('builds and pushes nothing for %s, and says %s', (args, message, programs) => {
  const { status, stderr, calls } = release(args, programs)
  expect([status, stderr]).toEqual([1, expect.stringMatching(message)])
  expect(calls).not.toMatch(/docker build| copy | push /)
})

it("takes a registry with a slash at its end, and names Helm's own login if a chart is refused", () => {
  const { status, stderr, calls } = release('registry.test/team/ --from .', { helm: '[ "$1" != push ]' })
  expect(calls).toContain('oci://registry.test/team/charts')
  expect([status, stderr]).toEqual([1, expect.stringContaining('`helm registry login registry.test`')])
})

it('pushes the charts beside the images with --flat, and names the archive that it skips', () => {
  const { status, stderr, calls } = release('registry.test/team --flat --from .', { skopeo: twoParts })
  expect(status).toBe(0)
  expect(calls).toMatch(/^helm push \S+\/coredns-ts-chart-[\d.]+\.tgz oci:\/\/registry.test\/team$/m)
  expect(stderr).toMatch(/^skipping \S+coredns-ts-aarch64.tar: .*\n$/)
})

it.each([
  ['--rebuild', true],
  ['--rebuild --flat', false],
])('after a flat release, %s warns: %s', (flags, warns) => {
  const { status, stderr } = release(`registry.test/team ${flags}`, { skopeo: registryWith(version, {}) })
  expect([status, stderr.includes('--flat')]).toEqual([0, warns])
})

it('next-version reports a wrong version in one line', () => {
  const { status, stderr } = spawnSync(process.execPath, ['tools/release/next-version.mjs', '0.0.1'], {
    encoding: 'utf8',
  })
  expect([status, stderr]).toEqual([1, `expected a version after ${version}, got "0.0.1"\n`])
})
