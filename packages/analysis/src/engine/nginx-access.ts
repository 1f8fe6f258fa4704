// Reports what stops a request in nginx before it is proxied to an Ingress backend: source ranges, authentication,
// invalid configuration, or a response from nginx itself. The results are hops (steps of the connection) for `explain`.
// `failingHop` and `unknownHop` build a hop with that verdict. Their first argument, `route`, is the stage of the connection.

import { type Ingress, type Problem, refOf } from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'
import type { Decision, RequestBranch } from '@kubewire/nginx-gen/internal'
import { extractAccessControls } from './auth-requirements.ts'
import { authServiceHop } from './auth-service-hop.ts'
import { accessControlHops, addSnatWarning, type FieldLocator } from './client-hops.ts'
import { type ExplainContext, missingObjectHop } from './explain-context.ts'
import { decidingHop, failingHop, type Hop, unknownHop } from './hop.ts'
import { nginxAnnotationPrefix } from './ingress-rules.ts'
import { controllerSettingRef, type WebRequest } from './web-request.ts'

/**
 * Returns the hops at which nginx denies the request or might. Empty if the request continues or is redirected.
 * `branch` is the result of simulating the request: its `decision` has what nginx does (`kind`) and why (`by`).
 */
export function checkNginxAccess(
  context: ExplainContext,
  model: Model,
  ingress: Ingress,
  branch: RequestBranch,
  request: WebRequest,
): readonly Hop[] {
  const { decision } = branch
  const object = refOf(ingress)
  const { status } = decision
  if (decision.kind === 'denied' && decision.by === 'problem') {
    const what = `the controller denies the request with ${status ?? 503}`
    // The configuration is invalid. `decidingHop` picks the first problem that fails, or else the first uncertain one.
    const hops = decision.problems.map((problem) => configProblemHop(context, model, problem, what))
    return [decidingHop(hops) ?? failingHop('route', { what, object, fix: 'see kubewire lint' })]
  }
  // With SSL passthrough, nginx does not see the HTTP request.
  if (decision.kind === 'proxied' && decision.isPassthrough) return []
  const access = extractAccessControls(model, request, branch)
  // Add a note if source ranges are configured but nginx may see a node's address instead of the client's.
  addSnatWarning(context, model, access)
  // The simulator could not evaluate the regex of a location. That location may take the request, so it is not known
  // which access checks apply.
  const isUncertain = decision.kind === 'unknown' && decision.by === 'regex'
  if (isUncertain) return decisionHops(model, ingress, decision)
  const fieldOf = fieldLocatorFor(model, ingress)
  // Check the client's address and credentials against the access controls.
  const hops = accessControlHops(access, decision, request, fieldOf)
  const authUrlField = fieldOf('external authentication')
  const signIn = { ...authUrlField, field: authUrlField.field?.replace('auth-url', 'auth-signin') ?? '' }
  // A hop for a problem with the auth service or sign-in page itself. `url` and `signIn` are the fields to report.
  const authHop = authServiceHop(context, model, access, request, { url: authUrlField, signIn })
  // nginx checks the client's address before it sends the auth subrequest, so keep the hops about source `ranges`.
  if (authHop) return [...hops.filter(({ ranges }) => ranges !== undefined), authHop]
  if (hops.length > 0) return hops
  // If the client's credentials are known, `accessControlHops` has already checked them.
  if (decision.kind === 'needs-credentials' && request.credentials) return []
  return decisionHops(model, ingress, decision)
}

/** Converts the simulation's decision to a hop. Returns none if nginx lets the request continue or redirects it. */
function decisionHops(model: Model, ingress: Ingress, decision: Decision): readonly Hop[] {
  const object = refOf(ingress)
  const { status } = decision
  const fix = 'see the steps of this hop with -v'
  switch (decision.kind) {
    case 'proxied':
    case 'redirected':
    case 'no-endpoints':
      return []
    case 'needs-credentials':
      return [
        unknownHop('route', {
          ...fieldLocatorFor(model, ingress)(credentialKinds[decision.by]),
          what: "the client's credentials decide",
          fix: 'ask with --credentials none or --credentials all',
          needsLogin: true,
        }),
      ]
    case 'unknown': {
      // `content` means that the location has a content handler other than a proxy.
      if (decision.by === 'content')
        return [failingHop('route', { what: 'the controller does not proxy the request', object, fix })]
      const what =
        decision.by === 'regex' ? 'a regular expression of the host cannot be evaluated' : 'the location has no backend'
      return [unknownHop('route', { what, object, fix })]
    }
    case 'denied': {
      const what = status ? `the controller itself answers ${status}` : 'the controller refuses the connection'
      return [failingHop('route', { what, object, fix })]
    }
  }
}

/** The access control that requires each kind of credentials. */
const credentialKinds = {
  password: 'basic authentication',
  subrequest: 'external authentication',
  certificate: 'client certificate',
} as const

/**
 * For each access control, the annotations that configure it (`annotationNames`) and the ConfigMap keys that apply without them
 * (`configMapKeys`). The first one that is set is reported.
 */
const accessControlFields = {
  'basic authentication': { annotationNames: ['auth-secret'], configMapKeys: [] },
  'external authentication': { annotationNames: ['auth-url'], configMapKeys: ['global-auth-url'] },
  'client certificate': { annotationNames: ['auth-tls-secret'], configMapKeys: [] },
  'allow list': {
    annotationNames: ['allowlist-source-range', 'whitelist-source-range'],
    configMapKeys: ['whitelist-source-range'],
  },
  'deny list': { annotationNames: ['denylist-source-range'], configMapKeys: ['denylist-source-range', 'block-cidrs'] },
} as const

/**
 * Returns the hop for a configuration problem that denies requests or rejects an Ingress. The verdict is `unknownHop` if
 * objects that are not in the input could resolve the problem, and `failingHop` otherwise.
 */
export function configProblemHop(context: ExplainContext, model: Model, problem: Problem, what: string): Hop {
  const { object, path: field, message } = problem
  if (problem.missing !== undefined)
    return missingObjectHop(context, 'route', problem.missing, {
      object,
      field,
      fix: `create the ${problem.missing.kind}`,
    })
  const areSettingsUnknown = model.options.configMap === undefined && !context.inputHasAll('ConfigMap')
  if (problem.needsSetting !== undefined && areSettingsUnknown)
    return unknownHop('route', {
      what: `${what} under its default settings (${printRequiredSettings(problem)}; see controller.config of kubewire.yaml)`,
      object,
      field,
      message,
      fix: "add the controller's ConfigMap to the input, or its settings to controller.config of kubewire.yaml",
    })
  // Manifest files often contain placeholders for credentials or for the URL of the auth service. An invalid value is
  // therefore a certain failure only if the input is known to have all Secrets of the namespace (`inputHasAll`).
  const isAuthField = Object.values(credentialKinds).some(
    (kind) => field === annotationField(accessControlFields[kind].annotationNames[0]),
  )
  const mayBePlaceholder =
    isAuthField && problem.effect === 'denies' && !context.inputHasAll('Secret', object.namespace)
  return (mayBePlaceholder ? unknownHop : failingHop)('route', {
    what,
    object,
    field,
    message,
    fix: 'correct the field',
  })
}

/**
 * Returns the names of the ConfigMap settings that would allow the rejected annotation. A snippet needs both
 * `allow-snippet-annotations` and a risk level, but `needsSetting` names only one setting.
 */
function printRequiredSettings({ path, needsSetting }: Problem): string {
  return `${path.endsWith('-snippet"]') ? 'allow-snippet-annotations and ' : ''}${needsSetting}`
}

/**
 * Returns a function that finds the annotation or, failing that, the ConfigMap key that configures an access control.
 */
function fieldLocatorFor(model: Model, ingress: Ingress): FieldLocator {
  return (protection) => {
    const name = accessControlFields[protection].annotationNames.find(
      (one) => ingress.metadata?.annotations?.[nginxAnnotationPrefix + one] !== undefined,
    )
    if (name !== undefined) return { object: refOf(ingress), field: annotationField(name) }
    const key = accessControlFields[protection].configMapKeys.find((one) => String(model.settings[one] ?? '') !== '')
    return key === undefined ? { object: refOf(ingress) } : controllerSettingRef(model, key)
  }
}

const annotationField = (name: string): string => `metadata.annotations["${nginxAnnotationPrefix}${name}"]`
