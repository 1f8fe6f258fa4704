// Resolves GatewayClasses, Gateways and their ListenerSets, and computes their conditions. This is the first step of
// the Gateway API resolver (resolve.ts), before routes are attached.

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
export function resolveParents(scope: ReferenceContext): Pick<GatewayResolution, 'classes' | 'gateways'> {
  const classes = resolveClasses(scope)
  return { classes, gateways: resolveGatewayObjects(scope, classes) }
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
  scope: ReferenceContext,
  classes: readonly Resolved<GatewayClass>[],
): readonly ResolvedGateway[] {
  const { snapshot, options } = scope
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
  const hasOwnClass = ({ spec }: Gateway): boolean =>
    classNames.has('*') || classNames.has(spec?.gatewayClassName ?? '')
  const setsByParent = groupBy(
    wellFormed('ListenerSet', snapshot.listenerSets).filter(isWatched),
    (set) => set.spec && parentKey(refOf(set), set.spec.parentRef),
  )
  // Shared by all Gateways, so that the sockets (address and port) and hostnames that an older one takes are
  // unavailable to newer ones.
  const reservations: SocketReservations = { sockets: new Map(), holders: new Map() }
  return wellFormed('Gateway', snapshot.gateways)
    .filter((gateway) => isWatched(gateway) && hasOwnClass(gateway))
    .map((gateway) =>
      resolveGateway(
        scope,
        gateway,
        setsByParent.get(printRef(refOf(gateway, 'Gateway'))) ?? [],
        reservations,
        rejectionOf(gateway),
      ),
    )
}

function resolveGateway(
  scope: ReferenceContext,
  object: Gateway,
  sets: readonly ListenerSet[],
  reservations: SocketReservations,
  rejection: Fault | undefined,
): ResolvedGateway {
  const ref = refOf(object, 'Gateway')
  const { spec } = object
  // The listeners of a rejected Gateway do not occupy ports, but they still reserve their hostnames. They therefore get
  // a throwaway `sockets` map, but the shared `holders`, which records who reserved each hostname.
  const hostnameReservationsOnly = (): SocketReservations => ({ sockets: new Map(), holders: reservations.holders })
  const gatewayListeners = resolveListeners(
    scope,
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
  const listenerSets = sets.map((set): Resolved<ListenerSet> => {
    const setRef = refOf(set, 'ListenerSet')
    const result = (setAccepted: Condition): Resolved<ListenerSet> => ({
      ref: setRef,
      object: set,
      conditions: [setAccepted],
    })
    const reject = (reason: string, message: string): Resolved<ListenerSet> =>
      result(condition('Accepted', { reason, message, path: 'spec.parentRef' }))
    if (!allowsNamespace(scope, spec?.allowedListeners?.namespaces ?? {}, ref, setRef.namespace))
      return reject(
        'NotAllowed',
        `spec.allowedListeners of ${printRef(ref)} does not admit namespace ${setRef.namespace}`,
      )
    if (accepted.status === 'False') {
      const fault = { reason: 'ParentNotAccepted', message: `${printRef(ref)} is not accepted` }
      const waiting = resolveListeners(scope, object, setRef, set.spec?.listeners ?? [], hostnameReservationsOnly())
      waitingListeners.push(...waiting.map((listener) => ({ ...listener, fault })))
      return reject(fault.reason, fault.message)
    }
    const added = resolveListeners(scope, object, setRef, set.spec?.listeners ?? [], reservations)
    listeners.push(...added)
    return result(acceptedCondition(added, ({ fault }) => fault === undefined))
  })
  const { clientCertificate, certificateError } = resolveClientCertificate(scope, object)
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

/** Resolves the certificate that a Gateway presents to its backends. */
function resolveClientCertificate(
  scope: ReferenceContext,
  gateway: Gateway,
): { readonly clientCertificate?: Secret; readonly certificateError?: Fault | undefined } {
  const reference = gateway.spec?.tls?.backend?.clientCertificateRef
  if (!reference) return {}
  const reason = 'InvalidClientCertificateRef'
  const secret = resolveCertificate(scope, refOf(gateway, 'Gateway'), reference, reason)
  if (isFault(secret)) return { certificateError: secret }
  return { clientCertificate: secret, certificateError: checkLatestVersion(scope, secret, reason) }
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
