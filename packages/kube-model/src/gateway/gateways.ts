// Resolves GatewayClasses, Gateways and their ListenerSets, and computes their conditions. This is the first step of
// the Gateway API resolver (resolve.ts), before routes are attached. A `Fault` is the reason and message of a failed
// condition, and a listener's `fault` is the one that keeps it from serving traffic.

import { groupBy } from '../group-by.ts'
import type { Gateway, GatewayClass, ListenerSet } from '../objects/gateway.ts'
import { type KubeObject, printRef, refOf } from '../objects/meta.ts'
import type { Secret } from '../objects/secret.ts'
import { quoteFound } from '../problem.ts'
import { type Condition, condition, conditionIfPresent, type Fault, isFault, isTrue } from './conditions.ts'
import { resolveListeners, type SocketReservations } from './listeners.ts'
import {
  allowsNamespace,
  checkLatestVersion,
  parentKey,
  type ReferenceContext,
  resolveCertificate,
} from './references.ts'
import type { GatewayResolution, Resolved, ResolvedGateway, ResolvedListener } from './resolution.ts'
import { wellFormed } from './schema.ts'

/** Returns the controller's GatewayClasses and their Gateways. The listeners have no routes yet. */
export function resolveParents(context: ReferenceContext): Pick<GatewayResolution, 'classes' | 'gateways'> {
  const classes = resolveClasses(context)
  return { classes, gateways: resolveGatewayObjects(context, classes) }
}

function resolveClasses({ snapshot, options }: ReferenceContext): readonly Resolved<GatewayClass>[] {
  return wellFormed('GatewayClass', snapshot.gatewayClasses)
    .filter(({ spec }) => spec?.controllerName === options.controllerName)
    .map((object) => ({
      ref: refOf(object, 'GatewayClass'),
      object,
      conditions: [condition('Accepted', (options.checkParameters ?? rejectParameters)(object))],
    }))
}

/**
 * Resolves the Gateways of these classes, oldest first. A Gateway of a rejected class is rejected too, unless the
 * option `checkParameters` accepts the parameters that apply to that Gateway.
 */
function resolveGatewayObjects(
  context: ReferenceContext,
  classes: readonly Resolved<GatewayClass>[],
): readonly ResolvedGateway[] {
  const { snapshot, options } = context
  const classNames = new Set([...classes.map(({ ref }) => ref.name), ...(options.assumedClasses ?? [])])
  const rejectionOf = (gateway: Gateway): Fault | undefined => {
    const resolvedClass = classes.find(({ ref }) => ref.name === gateway.spec?.gatewayClassName)
    const parametersError = (options.checkParameters ?? rejectParameters)(resolvedClass?.object, gateway)
    if (parametersError === undefined) return validateAddresses(gateway)
    if (resolvedClass === undefined || isTrue(resolvedClass.conditions, 'Accepted')) return parametersError
    const message = `${printRef(resolvedClass.ref)} is not accepted: ${resolvedClass.conditions[0]?.message}`
    return { reason: 'InvalidParameters', path: 'spec.gatewayClassName', message }
  }
  const isWatched = ({ metadata }: KubeObject): boolean => options.watches?.(metadata?.namespace ?? '') ?? true
  // `assumedClasses` may contain `*`, for all classes.
  const hasOwnClass = ({ spec }: Gateway): boolean =>
    classNames.has('*') || classNames.has(spec?.gatewayClassName ?? '')
  const setsByParent = groupBy(
    wellFormed('ListenerSet', snapshot.listenerSets).filter(isWatched),
    (set) => set.spec && parentKey(refOf(set), set.spec.parentRef),
  )
  // Shared by all Gateways, so that the sockets (address and port) and hostnames that an older one takes are
  // unavailable to newer ones.
  const reservations: SocketReservations = { acceptedBySocket: new Map(), hostnameOwners: new Map() }
  return wellFormed('Gateway', snapshot.gateways)
    .filter((gateway) => isWatched(gateway) && hasOwnClass(gateway))
    .map((gateway) =>
      resolveGateway(
        context,
        gateway,
        setsByParent.get(printRef(refOf(gateway, 'Gateway'))) ?? [],
        reservations,
        rejectionOf(gateway),
      ),
    )
}

/**
 * Resolves one Gateway with its ListenerSets, and adds their listeners to `reservations`.
 *
 * @param rejection - the error in the Gateway's parameters or addresses, if any
 */
function resolveGateway(
  context: ReferenceContext,
  object: Gateway,
  sets: readonly ListenerSet[],
  reservations: SocketReservations,
  rejection: Fault | undefined,
): ResolvedGateway {
  const ref = refOf(object, 'Gateway')
  const { spec } = object
  // The listeners of a rejected Gateway do not occupy ports, so they get a throwaway `acceptedBySocket`. They still
  // reserve their hostnames, so that a mistake does not let another namespace take over a host.
  const hostnameReservationsOnly = (): SocketReservations => ({
    acceptedBySocket: new Map(),
    hostnameOwners: reservations.hostnameOwners,
  })
  const gatewayListeners = resolveListeners(
    context,
    object,
    ref,
    spec?.listeners ?? [],
    rejection === undefined ? reservations : hostnameReservationsOnly(),
  )
  const accepted =
    rejection === undefined
      ? acceptedCondition(gatewayListeners, ({ conditions }) => isTrue(conditions, 'Accepted'))
      : condition('Accepted', rejection)
  const listeners = gatewayListeners.map((listener) => ({ ...listener, fault: listener.fault ?? rejection }))
  // The ListenerSet listeners that serve no traffic because this Gateway is not accepted, but reserve their hostnames.
  const waitingListeners: ResolvedListener[] = []
  const listenerSets: Resolved<ListenerSet>[] = []
  for (const set of sets) {
    const setRef = refOf(set, 'ListenerSet')
    const setListeners = set.spec?.listeners ?? []
    let setAccepted: Condition
    if (!allowsNamespace(context, spec?.allowedListeners?.namespaces ?? {}, ref, setRef.namespace)) {
      const message = `spec.allowedListeners of ${printRef(ref)} does not admit namespace ${setRef.namespace}`
      setAccepted = condition('Accepted', { reason: 'NotAllowed', message, path: 'spec.parentRef' })
    } else if (accepted.status === 'False') {
      const fault = { reason: 'ParentNotAccepted', message: `${printRef(ref)} is not accepted` }
      const waiting = resolveListeners(context, object, setRef, setListeners, hostnameReservationsOnly())
      waitingListeners.push(...waiting.map((listener) => ({ ...listener, fault })))
      setAccepted = condition('Accepted', { ...fault, path: 'spec.parentRef' })
    } else {
      const added = resolveListeners(context, object, setRef, setListeners, reservations)
      listeners.push(...added)
      setAccepted = acceptedCondition(added, ({ fault }) => fault === undefined)
    }
    listenerSets.push({ ref: setRef, object: set, conditions: [setAccepted] })
  }
  const { clientCertificate, certificateError } = resolveClientCertificate(context, object)
  const unresolved = gatewayListeners.some(({ conditions }) => !isTrue(conditions, 'ResolvedRefs'))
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
      condition(
        'ResolvedRefs',
        certificateError ? { ...certificateError, path: 'spec.tls.backend.clientCertificateRef' } : unresolved,
      ),
      ...conditionIfPresent(
        'InsecureFrontendValidationMode',
        insecureListener && {
          reason: 'ConfigurationChanged',
          message: `port ${insecureListener.object.port} admits clients without a valid certificate`,
        },
      ),
    ],
  }
}

/**
 * Resolves the certificate that a Gateway presents to its backends. Both fields are set if the Secret's latest version
 * is invalid and an earlier one is still in use.
 */
function resolveClientCertificate(
  context: ReferenceContext,
  gateway: Gateway,
): { readonly clientCertificate?: Secret; readonly certificateError?: Fault | undefined } {
  const reference = gateway.spec?.tls?.backend?.clientCertificateRef
  if (!reference) return {}
  const reason = 'InvalidClientCertificateRef'
  const secret = resolveCertificate(context, refOf(gateway, 'Gateway'), reference, reason)
  if (isFault(secret)) return { certificateError: secret }
  return { clientCertificate: secret, certificateError: checkLatestVersion(context, secret, reason) }
}

/**
 * Builds the `Accepted` condition from the listeners. If some are invalid, it is true only if `isUsable` is true for at
 * least one listener.
 */
function acceptedCondition(
  listeners: readonly ResolvedListener[],
  isUsable: (listener: ResolvedListener) => boolean,
): Condition {
  const invalid = listeners.filter(({ fault }) => fault !== undefined).map(({ object }) => object.name)
  if (invalid.length === 0 && listeners.length > 0) return condition('Accepted')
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
