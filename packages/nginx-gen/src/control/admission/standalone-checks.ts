// The admission webhook's checks that look at one Ingress alone. admit-ingress.ts runs them before the checks that
// involve other Ingresses.
//
// Source: ingress-nginx 1.15 internal/ingress/controller/controller.go, CheckIngress.

import { type Ingress, quoteFound } from '@kubewire/kube-model'
import type { Settings } from '../../read/config-map/registry.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'

interface CheckInput {
  readonly ingress: Ingress
  readonly options: ControllerOptions
  /** The controller's main ConfigMap, parsed. */
  readonly settings: Settings
}

/** The checks, in order. Each returns a rejection message, or `undefined` if it passes. */
export const standaloneChecks: readonly ((checked: CheckInput) => string | undefined)[] = [
  checkCatchAll,
  checkUid,
  checkPathTypes,
  checkAnnotationPrefix,
  checkSnippetsAllowed,
]

/** Runs the checks on an Ingress from a file, which has no UID yet. Returns the first rejection message. */
export function whyManifestRejected(checked: CheckInput): string | undefined {
  return standaloneChecks.filter((check) => check !== checkUid).flatMap((check) => check(checked) ?? [])[0]
}

function checkCatchAll({ ingress, options }: CheckInput): string | undefined {
  if (!options.disableCatchAll || ingress.spec?.defaultBackend === undefined) return undefined
  return 'This deployment is trying to create a catch-all ingress while DisableCatchAll flag is set to true. Remove spec.defaultBackend'
}

function checkUid({ ingress }: CheckInput): string | undefined {
  const uid = ingress.metadata?.uid ?? ''
  if (/^[0-9a-f]{8}-(?:[0-9a-f]{4}-){3}[0-9a-f]{12}$/i.test(uid)) return undefined
  return `expected a UUID in metadata.uid, got ${quoteFound(uid)}: invalid uid`
}

function checkPathTypes({ ingress, settings }: CheckInput): string | undefined {
  return settings['strict-validate-path-type'] ? strictPathError(ingress) : undefined
}

function checkAnnotationPrefix({ ingress, options }: CheckInput): string | undefined {
  const standardPrefix = 'nginx.ingress.kubernetes.io'
  if (options.annotationsPrefix === standardPrefix) return undefined
  const name = annotationNames(ingress).find((one) => one.startsWith(`${standardPrefix}/`))
  if (name === undefined) return undefined
  return `this deployment has a custom annotation prefix defined but the ingress uses ${quoteFound(name)}`
}

function checkSnippetsAllowed({ ingress, settings }: CheckInput): string | undefined {
  if (settings['allow-snippet-annotations']) return undefined
  const name = annotationNames(ingress).find((one) => one.endsWith('-snippet'))
  if (name === undefined) return undefined
  return `${name} annotation cannot be used. Snippet directives are disabled by the Ingress administrator (allow-snippet-annotations in the ConfigMap)`
}

/** Returns the error for the first Exact or Prefix path that `strict-validate-path-type` forbids, if there is one. */
export function strictPathError(ingress: Ingress): string | undefined {
  for (const rule of ingress.spec?.rules ?? []) {
    for (const { path = '/', pathType } of rule.http?.paths ?? []) {
      const isStrict = pathType === 'Exact' || pathType === 'Prefix'
      if (isStrict && !/^\/[A-Za-z0-9._\-/]*$/.test(path)) {
        return `ingress contains invalid paths: path ${quoteFound(path)} cannot be used with pathType ${pathType} (strict-validate-path-type in the ConfigMap)`
      }
    }
  }
  return undefined
}

function annotationNames(ingress: Ingress): readonly string[] {
  return Object.keys(ingress.metadata?.annotations ?? {})
}
