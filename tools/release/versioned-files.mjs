// The places that name the version. Plain Node without dependencies.

import { neededPackages } from './needed-packages.mjs'

const daemons = ['coredns-ts', 'kube-proxy-ts', 'ingress-ts']
const guides = [
  'adding-a-dns-plugin',
  'gateway-api',
  'threat-model',
  'installation',
  'migrate-coredns',
  'migrate-from-ipvs',
  'migrate-ingress-nginx',
  'migrate-kube-proxy',
]

/** File → where the version is in it. */
export const versionPlaces = new Map([
  ...neededPackages([]).map((directory) => [`${directory}/package.json`, /(?<=^ {2}"version": ")[\d.]+/gm]),
  ...['kubewire', ...daemons].map((name) => [`apps/${name}/src/version.ts`, /(?<=version = '|coredns-ts )\d[\d.]+/g]),
  ...daemons.map((name) => [`deploy/${name}/chart/Chart.yaml`, /(?<=^(?:version|appVersion): "?)[\d.]+/gm]),
  ...daemons.map((name) => [`deploy/${name}/kustomization.yaml`, /(?<=newTag: ")[\d.]+/g]),
  ...daemons.map((name) => [`deploy/${name}/Dockerfile`, /(?<=^LABEL kubewire\.version=)[\d.]+/gm]),
  ...guides.map((name) => [`docs/${name}.md`, /(?<= TAG=|--version '~)[\d.]+/g]),
])

/**
 * @param {string} version
 * @param {string} date
 * @param {(path: string) => string} read
 * @returns {Map<string, string>} the new text of each file
 */
export function withVersion(version, date, read) {
  const current = JSON.parse(read('apps/kubewire/package.json')).version
  if (
    !/^(?:0|[1-9]\d*)(?:\.(?:0|[1-9]\d*)){2}$/.test(version) ||
    version.localeCompare(current, 'en', { numeric: true }) <= 0
  )
    throw new Error(`expected a version after ${current}, got "${version}"`)
  const [changelog, unreleased] = [read('CHANGELOG.md'), /^## Unreleased$/m]
  if (!unreleased.test(changelog)) throw new Error('expected a section "## Unreleased" in CHANGELOG.md')
  const texts = new Map([...versionPlaces].map(([path, place]) => [path, read(path).replaceAll(place, version)]))
  texts.set('docs/upgrading.md', read('docs/upgrading.md').replace(unreleased, `## ${version}`))
  return texts.set('CHANGELOG.md', changelog.replace(unreleased, `## ${version} (${date})`))
}
