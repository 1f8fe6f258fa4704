// Which tags a release or a rebuild gets, given what the registry has. Plain Node without dependencies.
//
// A full tag is never pushed twice: nodes keep the image that they have, so an upgrade would change nothing. A rebuild of
// 0.3.0 is the image 0.3.0-r1. Helm ignores such a suffix in a chart's version, so its chart takes the next free patch number.

/**
 * What the registry has of one daemon.
 *
 * @typedef {object} Published
 * @property {readonly string[]} imageTags
 * @property {{ version: string, appVersion: string } | undefined} newestChart - of this minor version
 */

/**
 * @param {string} version - of the checkout
 * @param {boolean} isRebuild
 * @param {readonly Published[]} published
 * @returns {{ tag: string, movingTag: string, chartVersion: string }}
 */
export function planRelease(version, isRebuild, published) {
  const movingTag = minorOf(version)
  const builds = published.flatMap(({ imageTags }) => imageTags.flatMap((tag) => parseBuild(tag, movingTag) ?? []))
  const later = builds.find(({ patch }) => patch > patchOf(version))
  if (later !== undefined)
    throw new Error(`the registry has ${later.tag}, which is newer than this checkout's ${version}`)
  const rebuilds = builds.filter(({ patch }) => patch === patchOf(version)).map(({ rebuild }) => rebuild)
  const lastRebuild = Math.max(0, ...rebuilds)
  if (isRebuild && rebuilds.length === 0)
    throw new Error(`the registry has no ${version} to rebuild: leave out --rebuild`)
  if (!isRebuild && lastRebuild > 0)
    throw new Error(
      `the registry has ${version}-r${lastRebuild} already: add --rebuild for another build of ${version}`,
    )
  const tag = isRebuild ? `${version}-r${lastRebuild + 1}` : version

  const charts = published.flatMap(({ newestChart }) => newestChart ?? [])
  const ofEarlierAttempt = charts.find(({ appVersion }) => appVersion === tag)
  const freePatch = Math.max(patchOf(version), ...charts.map((chart) => patchOf(chart.version) + 1))
  return { tag, movingTag, chartVersion: ofEarlierAttempt?.version ?? `${movingTag}.${freePatch}` }
}

/**
 * The highest of the tags that are versions of the same minor version.
 *
 * @param {readonly string[]} tags
 * @param {string} version
 * @returns {string | undefined}
 */
export function newestOfMinor(tags, version) {
  const builds = tags.flatMap((tag) => parseBuild(tag, minorOf(version)) ?? [])
  return builds.toSorted((a, b) => b.patch - a.patch)[0]?.tag
}

/** @param {string} tag @param {string} minor */
function parseBuild(tag, minor) {
  const [, ownMinor, patch, rebuild = 0] = /^(\d+\.\d+)\.(\d+)(?:-r(\d+))?$/.exec(tag) ?? []
  return ownMinor === minor ? { tag, patch: Number(patch), rebuild: Number(rebuild) } : undefined
}

/** @param {string} version */
function minorOf(version) {
  return version.slice(0, version.lastIndexOf('.'))
}

/** @param {string} version */
function patchOf(version) {
  return Number(version.split('.')[2])
}
