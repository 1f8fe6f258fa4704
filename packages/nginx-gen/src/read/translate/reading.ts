// The state of reading one Ingress's annotations, for read-ingress.ts. It looks up and parses values for the annotation
// families (groups of related annotations, such as those for CORS), applies the ConfigMap's restrictions (risk level,
// word blocklist), and collects the problems.
//
// A problem has one of three effects: the value is ignored (`warn`), the paths of the Ingress return 503 (`deny`), or
// the whole Ingress is rejected (`refuse`). A rejected Ingress keeps being served in its "last good" version, the
// latest one that was valid, unless there is none or it lacks a protection of the new one.

import { type Ingress, type Problem, quoteFound, refOf } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { hashText } from '../../language/encoding/hash.ts'
import { parseValue } from '../../language/values/value-parser.ts'
import type { NginxProblemCode } from '../../problem-codes.ts'
import { isCanary } from '../annotations/canary.ts'
import { listCaptureGroups, renameCaptureGroups } from '../annotations/captures.ts'
import { usesGlobalAuth } from '../annotations/external-auth.ts'
import { exceededLimit } from '../annotations/limits.ts'
import { annotations as builtInAnnotations, families } from '../annotations/registry.ts'
import { retiredAnnotations } from '../annotations/retired.ts'
import { type RiskLevel, riskLevels } from '../config-map/security.ts'
import { resourceLimits } from '../flags/budgets.ts'
import type { Annotation, AnnotationFault, AnnotationReader, Family, ResolveContext } from '../model/annotation.ts'
import type { ConfigFile } from '../model/tls.ts'
import { protectsHosts } from '../protections/extension-hosts.ts'
import { resolveChecked } from './checked-resolve.ts'
import { closedMarkerOf, hostProtectionOf } from './closed-version.ts'
import type { ReadContext } from './drafts.ts'
import { whyIngressTooLarge } from './expanded-size.ts'

/** All annotation families, with indexes by annotation name that include aliases. */
interface FamilyIndex {
  readonly all: readonly Family<unknown>[]
  readonly ofExtension: ReadonlySet<Family<unknown>>
  readonly familyByName: ReadonlyMap<string, Family<unknown>>
  readonly annotationByName: ReadonlyMap<string, Annotation<unknown>>
}

const indexFamilies = memoizeByIdentity((extraFamilies: readonly Family<unknown>[]): FamilyIndex => {
  const all = [...families, ...extraFamilies]
  const named = all.flatMap((family) =>
    family.annotations.flatMap((annotation) => annotation.names.map((name) => ({ name, family, annotation }))),
  )
  return {
    all,
    ofExtension: new Set(extraFamilies),
    familyByName: new Map(named.map(({ name, family }) => [name, family])),
    annotationByName: new Map(named.map(({ name, annotation }) => [name, annotation])),
  }
})

/**
 * Provides the `AnnotationReader` and `ResolveContext` for one Ingress, and collects the problems and files that
 * result.
 */
export class IngressAnnotationParser {
  readonly problems: Problem[] = []
  readonly files: ConfigFile[] = []
  /** If set, the reason why all paths of the Ingress return 503. */
  denialReason: string | undefined
  /** Whether its whole hosts return 503 too, because an extension's protection of them cannot be applied. */
  closesHosts = false
  /** Whether the whole Ingress is rejected. */
  isRejected = false
  /** The annotations whose value rejects the Ingress. */
  readonly rejectedAnnotations: Pick<Annotation<unknown>, 'names'>[] = []
  readonly context: ResolveContext
  readonly #ingress: Ingress | undefined
  /** All annotations of the Ingress, by their full name. */
  readonly #annotations: { readonly [name: string]: string }
  readonly #prefix: string
  readonly #familyIndex: FamilyIndex
  /** The sorted names of the Ingress's annotations that have the controller's prefix, without that prefix. */
  readonly #annotationNames: readonly string[]
  /** The names of the regex capture groups in the Ingress's paths and annotations, in lower case. */
  readonly #captureNames: ReadonlySet<string>
  /** The annotations that have already been reported as invalid. */
  readonly #reportedInvalid = new Set<Annotation<unknown>>()
  /** Whether a family has read the Ingress itself or other objects, so that other Ingresses cannot reuse its result. */
  #isIngressSpecific = false

  /** `ingress` is `undefined` for the built-in `/` location of nginx's default server, which no Ingress defines. */
  constructor(ingress: Ingress | undefined, readContext: ReadContext) {
    const { options } = readContext
    this.#ingress = ingress
    this.#annotations = ingress?.metadata?.annotations ?? {}
    this.#prefix = `${options.annotationsPrefix}/`
    this.#captureNames = listCaptureGroups(ingress ?? {}, options.annotationsPrefix)
    this.#familyIndex = indexFamilies(options.extraFamilies)
    this.#annotationNames = Object.keys(this.#annotations)
      .filter((name) => name.startsWith(this.#prefix))
      .map((name) => name.slice(this.#prefix.length))
      .sort()
    this.context = this.#createContext(readContext)
  }

  /**
   * Creates what a family's `resolve` receives. Its getters notice when a family reads something other than the
   * annotations, settings and options, because the result is then specific to this Ingress.
   */
  #createContext({ snapshot, settings, options }: ReadContext): ResolveContext {
    const ingress = this.#ingress
    const namespace = namespaceOf(ingress)
    const key = ingress === undefined ? '' : `${namespace}/${ingress.metadata?.name ?? ''}`
    const markIngressSpecific = (): void => {
      this.#isIngressSpecific = true
    }
    return {
      get ingress() {
        markIngressSpecific()
        return ingress
      },
      get namespace() {
        markIngressSpecific()
        return namespace
      },
      get key() {
        markIngressSpecific()
        return key
      },
      isBuiltIn: ingress === undefined,
      get snapshot() {
        markIngressSpecific()
        return snapshot
      },
      settings,
      options,
      // Whether the annotation is present under its main name, but neither that nor an alias has a non-blank value.
      isBlank: (annotation) =>
        this.#findNonBlank(annotation) === undefined &&
        this.#annotations[this.#prefix + annotation.names[0]] !== undefined,
      has: (annotation) => this.#findNonBlank(annotation) !== undefined,
      warn: (annotation, message, fallback) =>
        this.#report('NGX_ANNOTATION_VALUE', 'ignored', annotation, message, fallback),
      unavailable: (annotation, fallback) => {
        const missing = 'the nginx module this needs is not available'
        this.#report('NGX_ANNOTATION_UNAVAILABLE', 'ignored', annotation, missing, fallback)
      },
      deny: (annotation, reason, fallback) => this.#deny('NGX_ANNOTATION_REFERENCE', annotation, reason, fallback),
      refuse: (annotation, reason) => this.#reject('NGX_ANNOTATION_VALUE', annotation, reason),
      addFile: (kind, content) => this.#addFile(kind, content),
    }
  }

  /** Parses one annotation. It reports an invalid value, and lowers a number that is above the annotation's maximum. */
  readonly parseAnnotation: AnnotationReader = (annotation) => {
    const found = this.#findNonBlank(annotation)
    if (found === undefined) return undefined
    // In nginx.conf, named capture groups get generated names, so that they cannot shadow nginx variables. A `$name` in
    // the value that refers to such a group is renamed to match.
    const text = renameCaptureGroups(found.text, this.#captureNames)
    const value = parseValue(annotation.value, text, this.context.options.validatesAnnotations)
    if (value === undefined) this.#reportInvalid(annotation, found.text.trim())
    const limit = exceededLimit(annotation.names[0], value)
    if (limit !== undefined)
      this.context.warn(annotation, `expected at most ${limit}, got ${value}`, `${limit} is used`)
    return limit ?? value
  }

  /** Reports whether the result depends only on the annotation text, so that it can be reused for other Ingresses. */
  isResultReusable(): boolean {
    if (this.#isIngressSpecific || this.files.length > 0) return false
    if (this.isRejected || this.denialReason !== undefined) return false
    return this.problems.length === 0
  }

  get allFamilies(): readonly Family<unknown>[] {
    return this.#familyIndex.all
  }

  /** Returns the families that have an annotation in the Ingress, in registry order. */
  annotatedFamilies(): readonly Family<unknown>[] {
    const present = new Set(this.#annotationNames.map((name) => this.#familyIndex.familyByName.get(name)))
    return present.size === 0 ? [] : this.#familyIndex.all.filter((family) => present.has(family))
  }

  resolve<V>(family: Family<V>): V {
    if (!this.#familyIndex.ofExtension.has(family)) return family.resolve(this.parseAnnotation, this.context)
    return resolveChecked(family, this.parseAnnotation, this.context, this.#familyIndex.annotationByName)
  }

  /** Rejects the Ingress because `family`, which belongs to an extension, has thrown for its annotations. */
  rejectForExtension({ annotations }: Family<unknown>, message: string): void {
    const present = annotations.filter(({ names }) => names.some((name) => this.#annotationNames.includes(name)))
    // Any of them may be the cause, so each protective one counts as a protection.
    this.rejectedAnnotations.push(...present)
    for (const annotation of present.slice(0, 1)) this.#reject('NGX_EXTENSION', annotation, message)
  }

  /**
   * Rejects the Ingress if an annotation exceeds `annotations-risk-level`, and warns about annotations that
   * ingress-nginx has removed.
   */
  checkRisks(): void {
    const { settings } = this.context
    for (const name of this.#annotationNames) {
      const annotation = this.#familyIndex.annotationByName.get(name)
      if (annotation !== undefined && riskRank(annotation.risk) > riskRank(settings['annotations-risk-level'])) {
        const message = `the risk ${annotation.risk} is above the accepted ${settings['annotations-risk-level']} (annotations-risk-level in the ConfigMap)`
        this.#reject('NGX_ANNOTATION_RISK', annotation, { message, needsSetting: 'annotations-risk-level' })
      }
      if (!retiredAnnotations.includes(name)) continue
      this.#report(
        'NGX_ANNOTATION_UNAVAILABLE',
        'ignored',
        { names: [name] },
        'ingress-nginx has removed this annotation',
        'it is ignored',
      )
    }
  }

  /**
   * Makes the Ingress's paths return 503 if the ConfigMap has an access restriction that could not be applied. `keys`
   * lists those restrictions. A `global-auth-*` key counts only if the Ingress uses global authentication. The problem
   * is not reported here, but once on the ConfigMap.
   */
  denyIfKeysUnapplied(keys: readonly string[]): void {
    const key = keys.find((candidate) => !candidate.startsWith('global-auth-') || usesGlobalAuth(this.parseAnnotation))
    if (key !== undefined) this.denialReason ??= `the ConfigMap key ${key} cannot be applied`
  }

  /**
   * Rejects the Ingress if it has too many named capture groups, or would be too large once its settings, which take
   * `annotationBytes`, are copied for each host and path.
   */
  checkSize(annotationBytes: number): void {
    // Skip a "closed version": a stand-in Ingress that the controller creates to answer 503 on the paths of a rejected
    // one. Its size is bounded by the API server's limit on objects, and by that of a version that passed this check.
    if (closedMarkerOf(this.#ingress ?? {}) !== undefined) return
    const message =
      this.#captureNames.size > resourceLimits.maxCaptureNames
        ? `expected at most ${resourceLimits.maxCaptureNames} names of capture groups, got ${this.#captureNames.size}`
        : whyIngressTooLarge(this.#ingress ?? {}, annotationBytes)
    if (message === undefined) return
    this.isRejected = true
    const object = refOf(this.#ingress ?? {}, 'Ingress')
    this.problems.push({
      code: 'NGX_BUDGET',
      severity: 'error',
      object,
      path: 'spec',
      message,
      fallback: this.#describeRejection(),
      effect: 'rejects',
    })
  }

  /** Rejects the Ingress if an annotation contains a word of `annotation-value-word-blocklist`. */
  checkBlockedWords(): void {
    const words = this.context.settings['annotation-value-word-blocklist']
    for (const [name, value] of Object.entries(this.#annotations)) {
      if (!name.startsWith(this.#prefix)) continue
      const word = words.find((text) => value.includes(text))
      if (word === undefined) continue
      const names = [name.slice(this.#prefix.length)] as const
      this.#reject('NGX_ANNOTATION_BLOCKED', { names }, `the value contains the forbidden word ${quoteFound(word)}`)
    }
  }

  /** Returns the first of an annotation's names (its main name, then its aliases) that has a non-blank value. */
  #findNonBlank(
    annotation: Pick<Annotation<unknown>, 'names'>,
  ): { readonly name: string; readonly text: string } | undefined {
    for (const name of annotation.names) {
      const text = this.#annotations[this.#prefix + name]
      if (text !== undefined && text.trim() !== '') return { name, text }
    }
    return undefined
  }

  #reportInvalid(annotation: Annotation<unknown>, text: string): void {
    if (this.#reportedInvalid.has(annotation)) return
    this.#reportedInvalid.add(annotation)
    const parsesWithoutValidation = parseValue(annotation.value, text, false) !== undefined
    const remedy = parsesWithoutValidation ? ' (accepted with --enable-annotation-validation=false)' : ''
    const message = `expected ${annotation.value.expected}, got ${quoteFound(text)}${remedy}`
    // `annotation.invalid` is the effect of an invalid value.
    // COMPAT: with validation off, ingress-nginx ignores a value that it cannot parse. Here, an annotation that
    // restricts access (`protective`) still rejects the Ingress, and `deny` applies in any case.
    const isEnforced = this.context.options.validatesAnnotations || annotation.protective
    // A built-in protection that ignores a value has a safe default. An extension's default may be no protection.
    const mayFailOpen = annotation.protective && !builtInAnnotations.includes(annotation)
    if (annotation.invalid === 'refuse' && isEnforced) this.#reject('NGX_ANNOTATION_VALUE', annotation, message)
    else if (annotation.invalid === 'deny' || mayFailOpen) this.#deny('NGX_ANNOTATION_VALUE', annotation, message)
    else
      this.#report(
        'NGX_ANNOTATION_VALUE',
        'ignored',
        annotation,
        message,
        `the value is ignored (fallback: ${annotation.fallback})`,
      )
  }

  #deny(
    code: NginxProblemCode,
    annotation: Pick<Annotation<unknown>, 'names'>,
    reason: string | AnnotationFault,
    fallback = 'the locations of the Ingress answer 503',
  ): void {
    this.denialReason ??= typeof reason === 'string' ? reason : reason.message
    const closesHosts = this.#isPartOfHostProtection(annotation)
    this.closesHosts ||= closesHosts
    const effect = closesHosts ? 'its hosts answer 503, also on the paths of other Ingresses' : fallback
    this.#report(code, 'denies', annotation, reason, effect)
  }

  /** Reports whether an annotation belongs to an extension's family that protects the hosts of this Ingress. */
  #isPartOfHostProtection({ names }: Pick<Annotation<unknown>, 'names'>): boolean {
    const family = this.#familyIndex.familyByName.get(names[0])
    if (family === undefined || !this.#familyIndex.ofExtension.has(family)) return false
    if (isCanary(this.#ingress ?? {}, this.context.options.annotationsPrefix)) return false
    return family.annotations.some((one) => protectsHosts(one) && this.context.has(one))
  }

  #reject(
    code: NginxProblemCode,
    annotation: Pick<Annotation<unknown>, 'names'>,
    reason: string | AnnotationFault,
  ): void {
    this.isRejected = true
    if (code === 'NGX_ANNOTATION_VALUE') this.rejectedAnnotations.push(annotation)
    this.#report(code, 'rejects', annotation, reason, this.#describeRejection())
  }

  /**
   * Describes the effect of rejecting this Ingress. If it restricts access to whole hosts, as client certificates do,
   * those hosts deny all requests, so that other Ingresses do not serve them unprotected.
   */
  #describeRejection(): string {
    if (hostProtectionOf(this.#ingress ?? {}, this.context) === undefined)
      return 'the Ingress is rejected; other Ingresses are not affected'
    return 'the Ingress is rejected; it protects its whole hosts, so a controller without its last good version closes them'
  }

  /** Adds a problem. `effect` classifies its consequence for tools, and `fallback` describes that in words. */
  #report(
    code: NginxProblemCode,
    effect: NonNullable<Problem['effect']>,
    annotation: Pick<Annotation<unknown>, 'names'>,
    error: string | AnnotationFault,
    fallback: string,
  ): void {
    const name = this.#findNonBlank(annotation)?.name ?? annotation.names[0]
    const path = `metadata.annotations["${this.#prefix}${name}"]`
    const severity = effect === 'ignored' ? 'warning' : 'error'
    const details = typeof error === 'string' ? { message: error } : error
    this.problems.push({
      code,
      severity,
      object: refOf(this.#ingress ?? {}, 'Ingress'),
      path,
      ...details,
      fallback,
      effect,
    })
  }

  /**
   * Records a file for nginx to read, and returns its name. `kind` is `passwd` (htpasswd), `ca`, `crl` or `pair` (a
   * certificate with its private key).
   */
  #addFile(kind: string, content: string): string {
    const extension = kind === 'passwd' ? '' : '.pem'
    const name = `${kind}-${hashText(`${this.context.key}\0${kind}\0${content}`)}${extension}`
    this.files.push({ name, content, isSecret: kind === 'passwd' || kind === 'pair' })
    return name
  }
}

/** Returns the namespace of an Ingress, or `default` if it has none. */
export function namespaceOf(ingress: Ingress | undefined): string {
  return ingress?.metadata?.namespace ?? 'default'
}

function riskRank(level: RiskLevel): number {
  return riskLevels.indexOf(level)
}
