// Resolves GatewayClasses, Gateways and their ListenerSets, and computes their conditions. This is the first step of
// the Gateway API resolver (resolve.ts), before routes are attached. A `Fault` is the reason and message of a failed
// condition, and a listener's `fault` is the one that keeps it from serving traffic.
//
// Gateways are resolved oldest first, each followed by its ListenerSets. In that order, listeners reserve their socket
// (address and port) and hostname, and a later listener that conflicts with a reservation is rejected. `wellFormed`
// sorts objects by age, and drops those that are malformed according to their CRD's schema.

import { groupBy } from '../group-by.ts'
import type { Gateway, GatewayClass, ListenerSet } from '../objects/gateway.ts'
import { type KubeObject, printRef, refOf } from '../objects/meta.ts'
import type { Secret } from '../objects/secret.ts'
import { quoteFound } from '../problem.ts'
import { buildCondition, type Condition, conditionIfError, type Fault, isFault, isTrue } from './conditions.ts'
import { resolveListeners, type SocketReservations } from './listeners.ts'
import {
  allowsNamespace,
  checkCertificateRenewal,
  type GatewayResolverContext,
  parentKey,
  resolveCertificate,
} from './references.ts'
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
  const setsByParent = groupBy(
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
 * Returns the reservations to use for the listeners of a rejected Gateway. Such listeners must not occupy sockets, so
 * `acceptedBySocket` is a throwaway map. They still reserve their hostnames, so that a Gateway's mistake does not let
 * another namespace take over its hosts.
 */
function hostnameOnlyReservations({ hostnameOwners }: SocketReservations): SocketReservations {
  return { acceptedBySocket: new Map(), hostnameOwners }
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
  const listenerRefsError = gatewayListeners.some(({ conditions }) => !isTrue(conditions, 'ResolvedRefs'))
    ? { reason: 'ListenersNotResolved', message: 'a listener has unresolved references' }
    : undefined
  const insecureListener = listeners.find(({ clientValidation }) => clientValidation?.isOptional)
  return {
    ref,
    object,
    listeners,
    listenerSets,
    ...(waitingListeners.length > 0 && { waitingListeners }),
    clientCertificate,
    conditions: [
      accepted,
      buildCondition(
        'ResolvedRefs',
        certificateError ? { ...certificateError, path: 'spec.tls.backend.clientCertificateRef' } : listenerRefsError,
      ),
      ...conditionIfError(
        'InsecureFrontendValidationMode',
        insecureListener && {
          reason: 'ConfigurationChanged',
          message: `port ${insecureListener.object.port} admits clients without a valid certificate`,
        },
      ),
    ],
  }
}

interface ResolvedListenerSets {
  readonly listenerSets: Resolved<ListenerSet>[]
  /** If the Gateway is accepted, the listeners of the ListenerSets that it allows. */
  readonly setListeners: ResolvedListener[]
  /** If it is not, those listeners are here instead. They serve no traffic, but reserve their hostnames. */
  readonly waitingListeners: ResolvedListener[]
}

function resolveListenerSets(
  context: GatewayResolverContext,
  gateway: Resolved<Gateway>,
  sets: readonly ListenerSet[],
  reservations: SocketReservations,
): ResolvedListenerSets {
  const result: ResolvedListenerSets = { listenerSets: [], setListeners: [], waitingListeners: [] }
  // Without `allowedListeners`, a Gateway allows no ListenerSets: `{}` matches no namespace.
  const allowedNamespaces = gateway.object.spec?.allowedListeners?.namespaces ?? {}
  for (const set of sets) {
    const ref = refOf(set, 'ListenerSet')
    const specListeners = set.spec?.listeners ?? []
    let accepted: Condition
    if (!allowsNamespace(context, allowedNamespaces, gateway.ref, ref.namespace)) {
      const message = `spec.allowedListeners of ${printRef(gateway.ref)} does not admit namespace ${ref.namespace}`
      accepted = buildCondition('Accepted', { reason: 'NotAllowed', message, path: 'spec.parentRef' })
    } else if (isTrue(gateway.conditions, 'Accepted')) {
      const listeners = resolveListeners(context, gateway.object, ref, specListeners, reservations)
      result.setListeners.push(...listeners)
      accepted = acceptedCondition(listeners, ({ fault }) => fault === undefined)
    } else {
      const fault = { reason: 'ParentNotAccepted', message: `${printRef(gateway.ref)} is not accepted` }
      const listeners = resolveListeners(
        context,
        gateway.object,
        ref,
        specListeners,
        hostnameOnlyReservations(reservations),
      )
      result.waitingListeners.push(...listeners.map((listener) => ({ ...listener, fault })))
      accepted = buildCondition('Accepted', { ...fault, path: 'spec.parentRef' })
    }
    result.listenerSets.push({ ref, object: set, conditions: [accepted] })
  }
  return result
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

/**
 * Builds the `Accepted` condition of a Gateway or ListenerSet. If some listeners are invalid, it is still true as long
 * as one passes `isUsable`. For a Gateway, that listener only has to be accepted, even if it lacks a certificate. For a
 * ListenerSet, it has to be able to serve traffic.
 */
function acceptedCondition(
  listeners: readonly ResolvedListener[],
  isUsable: (listener: ResolvedListener) => boolean,
): Condition {
  const invalid = listeners.filter(({ fault }) => fault !== undefined).map(({ object }) => object.name)
  if (invalid.length === 0 && listeners.length > 0) return buildCondition('Accepted')
  return {
    type: 'Accepted',
    status: listeners.some(isUsable) ? 'True' : 'False',
    reason: 'ListenersNotValid',
    message: listeners.length === 0 ? 'there are no listeners' : `invalid listeners: ${invalid.join(', ')}`,
  }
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
