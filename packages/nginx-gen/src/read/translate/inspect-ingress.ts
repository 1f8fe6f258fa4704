// Checks the hosts, paths and names of an Ingress before they can reach nginx.conf. They must be well-formed and, with
// `--deep-inspect`, must not look malicious. select.ts rejects an Ingress that fails this check.
// Source: ingress-nginx 1.15 internal/ingress/controller/store.

import { type Ingress, type IngressBackend, quoteFound } from '@kubewire/kube-model'
import type { ControllerOptions } from '../flags/controller-options.ts'

// The patterns of ingress-nginx's deep inspection: text that suggests configuration injection or access to sensitive
// files.
const maliciousPatterns: readonly RegExp[] = [
  /alias.*;/s,
  /root.*;/s,
  /\/etc\/(?:passwd|shadow|group|nginx|ingress-controller)/,
  /\/var\/run\/secrets/,
  /_by_lua/,
]

const controlCharacter = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/

/** An invalid field that `findInvalidField` found. */
interface InvalidField {
  /** The field path, such as `spec.rules[0].host`. */
  readonly path: string
  readonly message: string
}

/**
 * Returns the first host, path or name of an Ingress that is malformed or, with `deepInspect`, looks malicious. Returns
 * `undefined` if there is none.
 */
export function findInvalidField(
  ingress: Ingress,
  options: Pick<ControllerOptions, 'deepInspect'>,
): InvalidField | undefined {
  if (hasOnlySimpleFields(ingress)) return undefined
  for (const { path, text, kind } of fieldsToInspect(ingress)) {
    const message = (reason: string): string =>
      `expected a plain host, path or name, got ${quoteFound(text)}: ${reason}`
    if (text.length > 1024) return { path, message: message('longer than 1024 characters') }
    if (controlCharacter.test(text)) return { path, message: message('holds a control character') }
    if (options.deepInspect && maliciousPatterns.some((pattern) => pattern.test(text))) {
      return { path, message: message('looks like configuration or names a protected file') }
    }
    if (kind === 'host' && !/^(?:\*\.)?[A-Za-z0-9](?:[A-Za-z0-9._-]*[A-Za-z0-9])?$/.test(text)) {
      return { path, message: message('is not a valid host name') }
    }
    if (kind === 'name' && !/^[A-Za-z0-9._-]*$/.test(text))
      return { path, message: message('is not a valid object name') }
  }
  return undefined
}

// A fast path: most Ingresses contain only simple names and paths, which need no further inspection. These patterns are
// stricter than necessary, because an Ingress that fails them is merely inspected in full.
const simpleNamePattern = /^[A-Za-z0-9-]{0,1024}$/
const simpleHostPattern = /^[A-Za-z0-9-]{1,63}(?:\.[A-Za-z0-9-]{1,63}){1,9}(?<![-.])$/
const simplePathPattern = /^\/[A-Za-z0-9-]{0,500}(?:\/[A-Za-z0-9-]{0,500})?$/

function hasOnlySimpleFields({ metadata, spec }: Ingress): boolean {
  if (!simpleNamePattern.test(metadata?.name ?? '') || !simpleNamePattern.test(metadata?.namespace ?? '')) return false
  if (spec?.defaultBackend !== undefined) return false
  for (const { host, http } of spec?.rules ?? []) {
    if (host === undefined || !simpleHostPattern.test(host) || host.startsWith('-')) return false
    if (!(http?.paths ?? []).every(isSimplePath)) return false
  }
  return (spec?.tls ?? []).every(
    ({ hosts, secretName }) =>
      simpleNamePattern.test(secretName ?? '') && (hosts ?? []).every((host) => simpleHostPattern.test(host)),
  )
}

function isSimplePath({ path, backend }: { readonly path?: string; readonly backend?: IngressBackend }): boolean {
  // Of `maliciousPatterns`, only the one for `/etc/…` can match a path that `simplePathPattern` accepts.
  if (path === undefined || !simplePathPattern.test(path) || path.startsWith('/etc/')) return false
  return (
    simpleNamePattern.test(backend?.service?.name ?? '') && simpleNamePattern.test(backend?.service?.port?.name ?? '')
  )
}

interface InspectedField {
  readonly path: string
  readonly text: string
  /** `host` and `name` must also be a valid host name or object name. `text` gets only the general checks. */
  readonly kind: 'host' | 'name' | 'text'
}

function* fieldsToInspect(ingress: Ingress): Iterable<InspectedField> {
  const { metadata, spec } = ingress
  yield { path: 'metadata.name', text: metadata?.name ?? '', kind: 'name' }
  yield { path: 'metadata.namespace', text: metadata?.namespace ?? '', kind: 'name' }
  if (spec?.defaultBackend !== undefined) yield* backendFields('spec.defaultBackend', spec.defaultBackend)
  for (const [i, rule] of (spec?.rules ?? []).entries()) {
    if (rule.host) yield { path: `spec.rules[${i}].host`, text: rule.host, kind: 'host' }
    for (const [j, path] of (rule.http?.paths ?? []).entries()) {
      const field = `spec.rules[${i}].http.paths[${j}]`
      yield { path: `${field}.path`, text: path.path ?? '', kind: 'text' }
      if (path.backend !== undefined) yield* backendFields(`${field}.backend`, path.backend)
    }
  }
  for (const [i, tls] of (spec?.tls ?? []).entries()) {
    for (const host of tls.hosts ?? []) yield { path: `spec.tls[${i}].hosts`, text: host, kind: 'text' }
    yield { path: `spec.tls[${i}].secretName`, text: tls.secretName ?? '', kind: 'text' }
  }
}

function* backendFields(path: string, { service }: IngressBackend): Iterable<InspectedField> {
  yield { path: `${path}.service.name`, text: service?.name ?? '', kind: 'name' }
  yield { path: `${path}.service.port.name`, text: service?.port?.name ?? '', kind: 'name' }
}
