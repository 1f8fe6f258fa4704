// Resolves GatewayClasses, Gateways and their ListenerSets, and computes their conditions. This is the first step of
// the Gateway API resolver (resolve.ts), before routes are attached. A `Fault` is the reason and message of a failed
// condition, and a listener's `fault` is the one that keeps it from serving traffic.
//
// Gateways are resolved oldest first, each followed by its ListenerSets. In that order, listeners reserve their socket
// (address and port) and hostname, and a later listener that conflicts with a reservation is rejected. `wellFormed`
// sorts objects by age, and drops those that are malformed according to their CRD's schema.

import type { Gateway, GatewayClass, ListenerSet } from '../objects/gateway.ts'
import { type KubeObject, printRef, refOf } from '../objects/meta.ts'
import type { Secret } from '../objects/secret.ts'
import { quoteFound } from '../problem.ts'
import { buildCondition, type Condition, conditionIfError, type Fault, isFault, isTrue } from './conditions.ts'
import { hostnameOnlyReservations, type SocketReservations } from './listener-conflicts.ts'
import { acceptedCondition, resolveListenerSets } from './listener-sets.ts'
import { resolveListeners } from './listeners.ts'
import { checkCertificateRenewal, type GatewayResolverContext, parentKey, resolveCertificate } from './references.ts'
import type { GatewayResolution, Resolved, ResolvedGateway, ResolvedListener } from './resolution.ts'
import { wellFormed } from './schema.ts'

/** Returns the controller's GatewayClasses and their Gateways. The listeners have no routes yet. */
export function resolveClassesAndGateways(
  context: GatewayResolverContext,
): Pick<GatewayResolution, 'classes' | 'gateways'> {
  const classes = resolveGatewayClasses(context)
  return { classes, gateways: resolveGatewayObjects(context, classes) }
}

function resolveGatewayClasses({ snapshot, options }: GatewayResolverContext): readonly Resolved<GatewayClass>[] {
  return wellFormed('GatewayClass', snapshot.gatewayClasses)
    .filter(({ spec }) => spec?.controllerName === options.controllerName)
    .map((object) => ({
      ref: refOf(object, 'GatewayClass'),
      object,
      conditions: [buildCondition('Accepted', (options.checkParameters ?? rejectParameters)(object))],
    }))
}

/** Resolves the Gateways of these classes, oldest first. */
function resolveGatewayObjects(
  context: GatewayResolverContext,
  classes: readonly Resolved<GatewayClass>[],
): readonly ResolvedGateway[] {
  const { snapshot, options } = context
  // For offline analysis, `assumedClasses` names further classes to handle, or is `*` for all.
  const classNames = new Set([...classes.map(({ ref }) => ref.name), ...(options.assumedClasses ?? [])])
  const isWatched = ({ metadata }: KubeObject): boolean => options.watches?.(metadata?.namespace ?? '') ?? true
  const hasHandledClass = ({ spec }: Gateway): boolean =>
    classNames.has('*') || classNames.has(spec?.gatewayClassName ?? '')
  // The key is `Gateway namespace/name`.
  const setsByParent = Map.groupBy(
    wellFormed('ListenerSet', snapshot.listenerSets).filter(isWatched),
    (set) => set.spec && parentKey(refOf(set), set.spec.parentRef),
  )
  const reservations: SocketReservations = { acceptedBySocket: new Map(), hostnameOwners: new Map() }
  return wellFormed('Gateway', snapshot.gateways)
    .filter((gateway) => isWatched(gateway) && hasHandledClass(gateway))
    .map((gateway) => {
      const sets = setsByParent.get(printRef(refOf(gateway, 'Gateway'))) ?? []
      return resolveGateway(context, gateway, sets, reservations, validateGateway(context, gateway, classes))
    })
}

/**
 * Returns the error in a Gateway's parameters or addresses, if any. The parameters include those of its class. If they
 * are invalid and the class is itself rejected, the error points to the class. A rejected class does not reject a
 * Gateway whose own combination of parameters passes the option `checkParameters`.
 */
function validateGateway(
  { options }: GatewayResolverContext,
  gateway: Gateway,
  classes: readonly Resolved<GatewayClass>[],
): Fault | undefined {
  const gatewayClass = classes.find(({ ref }) => ref.name === gateway.spec?.gatewayClassName)
  const parametersError = (options.checkParameters ?? rejectParameters)(gatewayClass?.object, gateway)
  if (parametersError === undefined) return validateAddresses(gateway)
  if (gatewayClass === undefined || isTrue(gatewayClass.conditions, 'Accepted')) return parametersError
  // `Accepted` is the only condition of a class.
  const message = `${printRef(gatewayClass.ref)} is not accepted: ${gatewayClass.conditions[0]?.message}`
  return { reason: 'InvalidParameters', path: 'spec.gatewayClassName', message }
}

/**
 * Resolves one Gateway with its ListenerSets, and adds their listeners to `reservations`.
 *
 * @param rejection - the error in the Gateway's parameters or addresses, if any
 */
function resolveGateway(
  context: GatewayResolverContext,
  object: Gateway,
  sets: readonly ListenerSet[],
  reservations: SocketReservations,
  rejection: Fault | undefined,
): ResolvedGateway {
  const ref = refOf(object, 'Gateway')
  const gatewayListeners = resolveListeners(
    context,
    object,
    ref,
    object.spec?.listeners ?? [],
    rejection === undefined ? reservations : hostnameOnlyReservations(reservations),
  )
  const accepted =
    rejection === undefined
      ? acceptedCondition(gatewayListeners, ({ conditions }) => isTrue(conditions, 'Accepted'))
      : buildCondition('Accepted', rejection)
  const { listenerSets, setListeners, waitingListeners } = resolveListenerSets(
    context,
    { ref, object, conditions: [accepted] },
    sets,
    reservations,
  )
  const listeners = [
    ...gatewayListeners.map((listener) => ({ ...listener, fault: listener.fault ?? rejection })),
    ...setListeners,
  ]
  const { clientCertificate, certificateError } = resolveClientCertificate(context, object)
  return {
    ref,
    object,
    listeners,
    listenerSets,
    ...(waitingListeners.length > 0 && { waitingListeners }),
    clientCertificate,
    conditions: [
      accepted,
      resolvedRefsCondition(certificateError, gatewayListeners),
      ...insecureValidationConditions(listeners),
    ],
  }
}

/** Builds a Gateway's `ResolvedRefs` condition, from its client certificate and its own listeners. */
function resolvedRefsCondition(
  certificateError: Fault | undefined,
  gatewayListeners: readonly ResolvedListener[],
): Condition {
  if (certificateError)
    return buildCondition('ResolvedRefs', { ...certificateError, path: 'spec.tls.backend.clientCertificateRef' })
  if (gatewayListeners.every(({ conditions }) => isTrue(conditions, 'ResolvedRefs')))
    return buildCondition('ResolvedRefs')
  return buildCondition('ResolvedRefs', {
    reason: 'ListenersNotResolved',
    message: 'a listener has unresolved references',
  })
}

/** Returns the `InsecureFrontendValidationMode` condition if a listener treats client certificates as optional. */
function insecureValidationConditions(listeners: readonly ResolvedListener[]): readonly Condition[] {
  const insecureListener = listeners.find(({ clientValidation }) => clientValidation?.isOptional)
  return conditionIfError(
    'InsecureFrontendValidationMode',
    insecureListener && {
      reason: 'ConfigurationChanged',
      message: `port ${insecureListener.object.port} admits clients without a valid certificate`,
    },
  )
}

/**
 * Resolves the certificate that a Gateway presents to its backends. Both fields are set if the Secret's latest version
 * is invalid and an earlier one is still in use.
 */
function resolveClientCertificate(
  context: GatewayResolverContext,
  gateway: Gateway,
): { readonly clientCertificate?: Secret; readonly certificateError?: Fault | undefined } {
  const reference = gateway.spec?.tls?.backend?.clientCertificateRef
  if (!reference) return {}
  const reason = 'InvalidClientCertificateRef'
  const secret = resolveCertificate(context, refOf(gateway, 'Gateway'), reference, reason)
  if (isFault(secret)) return { certificateError: secret }
  return { clientCertificate: secret, certificateError: checkCertificateRenewal(context, secret, reason) }
}

function validateAddresses({ spec }: Gateway): Fault | undefined {
  const unsupportedAddress = spec?.addresses?.find(({ type = 'IPAddress' }) => type !== 'IPAddress')
  return (
    unsupportedAddress && {
      reason: 'UnsupportedAddress',
      path: 'spec.addresses',
      message: `address type ${quoteFound(unsupportedAddress.type)} is not supported: use IPAddress`,
    }
  )
}

/** The default for the option `checkParameters`, which rejects any `parametersRef`. */
function rejectParameters(gatewayClass: GatewayClass | undefined, gateway?: Gateway): Fault | undefined {
  const reference = gatewayClass?.spec?.parametersRef ?? gateway?.spec?.infrastructure?.parametersRef
  const path = gateway === undefined ? 'spec.parametersRef' : 'spec.infrastructure.parametersRef'
  return reference && { reason: 'InvalidParameters', path, message: 'this controller takes no parametersRef' }
}
