// Which tags and architectures a release or a rebuild gets, given what the registry has. Plain Node without dependencies.
//
// A full tag is never pushed twice: nodes keep the image that they have, so an upgrade would change nothing. A rebuild of
// 0.3.0 is the image 0.3.0-r1. Helm ignores such a suffix in a chart's version, so its chart takes the next free patch number.

const fullTag = /^(\d+\.\d+)\.(\d+)(?:-r(\d+))?$/

/**
 * What the registry has of one daemon.
 *
 * @typedef {object} Published
 * @property {readonly string[]} imageTags
 * @property {readonly string[]} architectures - of the newest image, of any version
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
 * The architectures that a daemon's next image must have, so that it starts on every node that runs the last one. After a
 * first release that broke off, those of the other daemons count. An empty registry asks for none.
 *
 * @param {Published} own
 * @param {readonly Published[]} all
 * @returns {readonly string[]}
 */
export function architecturesInUse(own, all) {
  if (own.architectures.length > 0) return own.architectures
  return [...new Set(all.flatMap(({ architectures }) => architectures))]
}

/**
 * The highest of the tags that are full versions.
 *
 * @param {readonly string[]} tags
 * @returns {string | undefined}
 */
export function newestBuild(tags) {
  return tags.filter((tag) => fullTag.test(tag)).sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))[0]
}

/**
 * The highest of the tags that are versions of the same minor version.
 *
 * @param {readonly string[]} tags
 * @param {string} version
 * @returns {string | undefined}
 */
export function newestOfMinor(tags, version) {
  return newestBuild(tags.filter((tag) => tag.startsWith(`${minorOf(version)}.`)))
}

/** @param {string} tag @param {string} minor */
function parseBuild(tag, minor) {
  const [, ownMinor, patch, rebuild = 0] = fullTag.exec(tag) ?? []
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
