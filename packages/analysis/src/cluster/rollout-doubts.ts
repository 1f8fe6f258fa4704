// Finds the Ingresses that the simulated controller serves, although the input shows that they may never reach nginx.
// The cluster then serves an earlier version of them, or none.

import {
  type Ingress,
  keyOf,
  objectKey,
  type Problem,
  printRef,
  refOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import type { Model, Translation } from '@kubewire/nginx-gen'
import {
  type Decision,
  findSnippetSyntaxError,
  type InstalledController,
  overlapError,
  whyManifestRejected,
} from '@kubewire/nginx-gen/internal'
import type { Input } from '../input/input.ts'
import { placeholderPattern } from '../input/repository-files.ts'
import { valuesAt } from '../input/values-at.ts'
import type { DoubtfulIngress } from './controller-doubts.ts'
import type { Doubt } from './doubt.ts'
import { invalidField } from './doubt-reason.ts'

/** What the input has of the controller's installation. */
interface Installation {
  /** The simulated controller, unless it is only assumed. */
  readonly installed: InstalledController | undefined
  readonly isConfigMapKnown: boolean
}

export function findRolloutDoubts(
  input: Input,
  { value: model, accepted, problems }: Translation,
  { installed, isConfigMapKnown }: Installation,
): readonly DoubtfulIngress[] {
  // An Ingress in a live cluster has been admitted.
  const needsAdmission = !input.isCluster && isConfigMapKnown && installed !== undefined && hasWebhook(input, installed)
  const sharedDoubt = configMapSnippetDoubt(model)
  const doubtful = accepted.flatMap((object) => {
    const ingress = input.snapshot.ingresses.get(object.name, object.namespace)
    if (ingress === undefined) return []
    const doubt =
      (needsAdmission ? admissionDoubt(ingress, model) : undefined) ??
      snippetAnnotationDoubt(ingress, model) ??
      sharedDoubt
    return doubt ? { ingress, doubt: { object, ...doubt } } : []
  })
  const conflicts = needsAdmission ? problems.filter(({ code }) => code === 'NGX_CONFLICT') : []
  return [...doubtful, ...conflicts.flatMap((conflict) => findOverlapping(input, model, conflict) ?? [])]
}

/** Of two Ingresses with the same host and path, the webhook rejects the one that is applied later. */
function findOverlapping(
  { snapshot, objects }: Input,
  model: Model,
  { object, related }: Problem,
): DoubtfulIngress | undefined {
  const [shadowed, served] = [object, related].map((ref) => ref && snapshot.ingresses.get(ref.name, ref.namespace))
  if (shadowed === undefined || served === undefined || shadowed === served) return undefined
  if (overlapError(model, snapshot, shadowed, model.options) === undefined) return undefined
  const positionOf = (ingress: Ingress): number =>
    objects.findIndex((one) => one.kind === 'Ingress' && keyOf(withDefaultNamespace(one)) === keyOf(ingress))
  const [earlier, later] = positionOf(shadowed) < positionOf(served) ? [shadowed, served] : [served, shadowed]
  // A shared path is served whichever of them is admitted.
  const appliesTo = ({ server, location }: Decision): boolean => {
    if (location === undefined || location.isDefaultBackend) return false
    const { ingress: owner, rulePath } = location.route
    const isShared = earlier.spec?.rules?.some(
      ({ host, http }) => (host || '_') === server?.host && http?.paths?.some(({ path }) => (path || '/') === rulePath),
    )
    return owner !== undefined && objectKey(owner.namespace, owner.name) === keyOf(later) && !isShared
  }
  return {
    ingress: later,
    doubt: webhookDoubt(later, `it repeats a host and path of Ingress ${keyOf(earlier)}`),
    appliesTo,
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
  return message === undefined ? undefined : webhookDoubt(ingress, message)
}

function webhookDoubt(ingress: Ingress, message: string): Doubt {
  const object = refOf(ingress, 'Ingress')
  return {
    what: `the admission webhook rejects ${printRef(object)}: ${message}`,
    reason: invalidField('admission'),
    fix: "correct the Ingress, or the controller's settings",
    object,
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
        reason: invalidField(key),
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
        reason: invalidField(key),
        fix: 'correct the snippet',
        object: { kind: 'ConfigMap', namespace, name },
        field: `data["${key}"]`,
      }
  }
  return undefined
}
