// Reads and writes an OCI registry with skopeo, helm and, for images of several architectures, buildah. They use the
// credentials of `docker login`. Plain Node without dependencies.

import { randomUUID } from 'node:crypto'
import { newestBuild, newestOfMinor } from './plan-release.mjs'
import { capture, run } from './run.mjs'

export class Registry {
  #name
  #host
  #isPlainHttp
  #isFlat
  #charts

  /**
   * @param {string} name - a host and an optional path
   * @param {{ isPlainHttp: boolean, isFlat: boolean }} options - `isFlat`: the charts are beside the images, not under `charts/`
   */
  constructor(name, { isPlainHttp, isFlat }) {
    this.#name = name
    this.#host = name.split('/')[0]
    this.#isPlainHttp = isPlainHttp
    this.#isFlat = isFlat
    this.#charts = isFlat ? name : `${name}/charts`
  }

  /**
   * Helm pushes a chart to the repository of its name, which must not be the image's.
   *
   * @param {string} daemon
   */
  chartName(daemon) {
    return this.#isFlat ? `${daemon}-chart` : daemon
  }

  /** @param {string} daemon */
  chart(daemon) {
    return `${this.#charts}/${this.chartName(daemon)}`
  }

  /**
   * @param {string} daemon
   * @param {string} version
   * @returns {import('./plan-release.mjs').Published}
   */
  published(daemon, version) {
    const imageTags = this.#tags(`${this.#name}/${daemon}`)
    const newestImage = newestBuild(imageTags)
    const architectures = newestImage === undefined ? [] : this.architectures(daemon, newestImage)
    const chartVersion = newestOfMinor(this.#chartTags(daemon), version)
    if (chartVersion === undefined) return { imageTags, architectures, newestChart: undefined }
    const show = ['show', 'chart', `oci://${this.chart(daemon)}`, '--version', chartVersion]
    const appVersion = /^appVersion: "?([^"\n]*)/m.exec(capture('helm', [...show, ...this.#helmFlags()]))?.[1] ?? ''
    return { imageTags, architectures, newestChart: { version: chartVersion, appVersion } }
  }

  /**
   * @param {string} daemon
   * @param {string} tag
   * @param {readonly string[]} archives - one for each architecture
   */
  pushImage(daemon, tag, archives) {
    const sources = archives.map((file) => `docker-archive:${file}`)
    const target = this.#image(daemon, tag)
    if (sources.length === 1) return run('skopeo', ['copy', '--quiet', this.#tlsFlag('dest-'), ...sources, target])
    const list = `kubewire-release-${randomUUID()}`
    capture('buildah', ['manifest', 'create', list])
    try {
      for (const source of sources) capture('buildah', ['manifest', 'add', list, source])
      run('buildah', ['manifest', 'push', '--quiet', '--all', this.#tlsFlag(), list, target])
    } finally {
      capture('buildah', ['manifest', 'rm', list])
    }
  }

  /** @param {string} daemon @param {string} tag @param {string} newTag */
  addTag(daemon, tag, newTag) {
    const flags = ['--quiet', '--all', this.#tlsFlag('src-'), this.#tlsFlag('dest-')]
    run('skopeo', ['copy', ...flags, this.#image(daemon, tag), this.#image(daemon, newTag)])
  }

  /** @param {string} file - from `helm package` */
  pushChart(file) {
    try {
      run('helm', ['push', file, `oci://${this.#charts}`, ...this.#helmFlags()])
    } catch (error) {
      throw withAdvice(
        error,
        `If Helm lacks credentials, run \`helm registry login ${this.#host}\`, and then this command again.`,
      )
    }
  }

  /**
   * @param {string} daemon
   * @param {string} tag
   * @returns {string[]}
   */
  architectures(daemon, tag) {
    const inspect = (part) =>
      JSON.parse(capture('skopeo', ['inspect', part, this.#tlsFlag(), this.#image(daemon, tag)]))
    const { manifests } = inspect('--raw')
    if (manifests === undefined) return [inspect('--config').architecture]
    // Docker also lists attestations, as the platform unknown/unknown.
    return manifests.filter(({ platform }) => platform?.os === 'linux').map(({ platform }) => platform.architecture)
  }

  /**
   * Throws unless the registry says that the repository does not exist: a full tag must not be pushed over by mistake.
   *
   * @param {string} repository
   * @returns {string[]}
   */
  #tags(repository) {
    try {
      return JSON.parse(capture('skopeo', ['list-tags', this.#tlsFlag(), `docker://${repository}`])).Tags ?? []
    } catch (error) {
      if (/name[ _]unknown|repository name not known|\b404\b|repository \S+ not found/i.test(error.stderr ?? ''))
        return []
      throw withAdvice(
        error,
        `A private registry needs a login, such as \`docker login ${this.#host}\`, and one without TLS needs --plain-http.`,
      )
    }
  }

  /** @param {string} daemon @returns {string[]} */
  #chartTags(daemon) {
    try {
      return this.#tags(this.chart(daemon))
    } catch (error) {
      if (this.#isFlat) throw error
      // The image's tags were just read with the same login.
      throw withAdvice(error.cause, 'If the registry allows only two path parts, as Docker Hub does, add --flat.')
    }
  }

  #image(daemon, tag) {
    return `docker://${this.#name}/${daemon}:${tag}`
  }

  #tlsFlag(side = '') {
    return `--${side}tls-verify=${!this.#isPlainHttp}`
  }

  #helmFlags() {
    return this.#isPlainHttp ? ['--plain-http'] : []
  }
}

/** @param {Error} cause @param {string} advice */
function withAdvice(cause, advice) {
  return new Error(`${cause.message.trimEnd()}\n${advice}`, { cause })
}
