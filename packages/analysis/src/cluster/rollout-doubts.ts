// Finds the Ingresses that the simulated controller serves, although the input shows that they may never reach nginx.
// The cluster then serves an earlier version of them, or none.

import { type Ingress, type IngressClass, printRef, refOf } from '@kubewire/kube-model'
import { defaultControllerOptions, type Model, type Translation } from '@kubewire/nginx-gen'
import { findSnippetSyntaxError, type InstalledController, whyManifestRejected } from '@kubewire/nginx-gen/internal'
import { printObjectRef } from '../input/environments.ts'
import type { Input } from '../input/input.ts'
import { placeholderPattern } from '../input/repository-files.ts'
import { valuesAt } from '../input/values-at.ts'
import type { DoubtfulIngress } from './controller-doubts.ts'
import type { Doubt } from './doubt.ts'

/** What the input has of the controllers' installations. */
interface Installation {
  /** The simulated controller, unless it is only assumed. */
  readonly installed: InstalledController | undefined
  readonly ofOtherClasses: readonly InstalledController[]
  readonly classes: readonly IngressClass[]
  readonly isConfigMapKnown: boolean
}

export function findRolloutDoubts(
  input: Input,
  { value: model, accepted }: Translation,
  installation: Installation,
): readonly DoubtfulIngress[] {
  const { installed, isConfigMapKnown } = installation
  // An Ingress in a live cluster has been admitted.
  const needsAdmission = !input.isCluster && isConfigMapKnown && installed !== undefined && hasWebhook(input, installed)
  const sharedDoubt = configMapSnippetDoubt(model)
  return accepted.flatMap((object) => {
    const ingress = input.snapshot.ingresses.get(object.name, object.namespace)
    if (ingress === undefined) return []
    const doubt =
      classDoubt(ingress, installation) ??
      (needsAdmission ? admissionDoubt(ingress, model) : undefined) ??
      snippetAnnotationDoubt(ingress, model) ??
      sharedDoubt
    return doubt ? { ingress, doubt: { object, ...doubt } } : []
  })
}

/** Doubts an assumed controller, if the one that is installed under the name of the class matches no IngressClass. */
function classDoubt({ spec }: Ingress, { installed, ofOtherClasses, classes }: Installation): Doubt | undefined {
  const ingressClass = classes.find(({ metadata }) => metadata?.name === spec?.ingressClassName)
  if (installed !== undefined || ingressClass === undefined) return undefined
  const unmatched = ofOtherClasses.find(({ args }) => {
    const flags = { ...defaultControllerOptions, ...args }
    const mayMatch =
      flags.controllerClass.includes('$') || classes.some((one) => one.spec?.controller === flags.controllerClass)
    return flags.ingressClass === spec?.ingressClassName && !mayMatch
  })
  if (unmatched === undefined) return undefined
  const object = refOf(ingressClass, 'IngressClass')
  return {
    what: `the --controller-class of ${printObjectRef(unmatched.workload)} does not match ${printRef(object)}`,
    fix: `set it to ${ingressClass.spec?.controller}, or add the workload of that controller`,
    object,
    field: 'spec.controller',
  }
}

const webhookFilters: readonly string[] = [
  'namespaceSelector.matchLabels',
  'namespaceSelector.matchExpressions',
  'objectSelector.matchLabels',
  'objectSelector.matchExpressions',
  'matchConditions',
]

/** Reports whether the controller serves a webhook, and the input sends every Ingress to one in its namespace. */
function hasWebhook({ objects }: Input, { workload, servesWebhook }: InstalledController): boolean {
  if (!servesWebhook) return false
  return objects
    .filter(({ kind }) => kind === 'ValidatingWebhookConfiguration')
    .flatMap((configuration) => valuesAt(configuration, 'webhooks'))
    .some((webhook) => {
      const [namespace] = valuesAt(webhook, 'clientConfig.service.namespace')
      const [path] = valuesAt(webhook, 'clientConfig.service.path')
      const isForIngresses = typeof path === 'string' && path.endsWith('/ingresses')
      const selectsAll = webhookFilters.every((field) => valuesAt(webhook, field).length === 0)
      return namespace === (workload.metadata?.namespace || 'default') && isForIngresses && selectsAll
    })
}

/** A placeholder is substituted before the object is applied, so the text cannot be checked. */
const isTemplate = (text: string): boolean => placeholderPattern.test(text)

function admissionDoubt(ingress: Ingress, { options, settings }: Model): Doubt | undefined {
  if (valuesAt(ingress, 'spec.rules.http.paths.path').map(String).some(isTemplate)) return undefined
  const message = whyManifestRejected({ ingress, options, settings })
  if (message === undefined) return undefined
  return {
    what: `the admission webhook rejects ${printRef(refOf(ingress, 'Ingress'))}: ${message}`,
    fix: "correct the Ingress, or the controller's settings",
  }
}

function snippetAnnotationDoubt(ingress: Ingress, { options, settings }: Model): Doubt | undefined {
  if (!settings['allow-snippet-annotations']) return undefined
  const { annotations = {} } = ingress.metadata ?? {}
  const nameOf = (key: string): string => `${options.annotationsPrefix}/${key}`
  const keys = ['server-snippet', 'configuration-snippet', ...(annotations[nameOf('auth-url')] ? ['auth-snippet'] : [])]
  for (const key of keys) {
    const text = annotations[nameOf(key)]
    const error = text && !isTemplate(text) && findSnippetSyntaxError(key, text, settings)
    if (error)
      return {
        what: `nginx rejects the ${key} of ${printRef(refOf(ingress, 'Ingress'))}: ${error}`,
        fix: 'correct the snippet',
        field: `metadata.annotations["${nameOf(key)}"]`,
      }
  }
  return undefined
}

function configMapSnippetDoubt({ options, settings }: Model): Doubt | undefined {
  const [namespace = '', name = ''] = (options.configMap ?? '').split('/')
  for (const key of ['http-snippet', 'server-snippet', 'location-snippet', 'global-auth-snippet'] as const) {
    if (key === 'global-auth-snippet' && !settings['global-auth-url']) continue
    const error = !isTemplate(settings[key]) && findSnippetSyntaxError(key, settings[key], settings)
    if (error)
      return {
        what: `nginx rejects the ${key} of the controller's ConfigMap: ${error}`,
        fix: 'correct the snippet',
        object: { kind: 'ConfigMap', namespace, name },
        field: `data["${key}"]`,
      }
  }
  return undefined
}
