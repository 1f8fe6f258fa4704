// Finds the hosts of Ingresses whose clients may no longer get a valid certificate. A listener's Secret is a premise of
// its connections instead.

import { type Ingress, printRef, refOf } from '@kubewire/kube-model'
import type { Input } from '../../input/input.ts'
import { isIssuedSecret } from '../../input/issued-secrets.ts'
import { titledListLines } from './changed-values.ts'

/** One host of an Ingress's `spec.tls`. */
interface TlsHost {
  /** `NAMESPACE HOST` */
  readonly key: string
  readonly namespace: string
  readonly host: string
  readonly owner: string
  /** True if the Ingress may answer for a name that none of its rules spells out. */
  readonly hasOtherNames: boolean
  /** Empty for the controller's default certificate. */
  readonly secretName: string
  /** True if the files have the Secret, or something that writes it. */
  readonly isProvided: boolean
}

/** Returns a line that names each Ingress with a host that loses its TLS entry, or now needs a Secret from elsewhere. */
export function describeUncertainCertificates(inputs: readonly [Input, Input]): readonly string[] {
  const [before, after] = inputs.map((input) => Map.groupBy(tlsHostsOf(input), ({ key }) => key))
  const served = inputs.map(hostsAndNamesOf)
  const secretOf = ({ namespace, secretName }: TlsHost): string => `${namespace}/${secretName}`
  const allOld = [...(before?.values() ?? [])].flat()
  const oldSecrets = new Set(allOld.filter(({ isProvided }) => !isProvided).map(secretOf))
  const oldOwners = new Set(allOld.map(({ owner }) => owner))
  const newUses = new Set([...(after?.values() ?? [])].flat().map(({ owner, secretName }) => `${owner} ${secretName}`))
  // A host without TLS has no certificate to lose. But where the files provide certificates, a missing one suggests a typo.
  const hasCertificates =
    allOld.some(({ isProvided }) => isProvided) ||
    inputs[1].objects.some((one) => one.kind === 'Certificate' || ('type' in one && one.type === 'kubernetes.io/tls'))
  const mayBeTypo = (one: TlsHost): boolean =>
    (hasCertificates || oldOwners.has(one.owner)) && one.secretName !== '' && !oldSecrets.has(secretOf(one))
  // An Ingress may use the Secret that is issued for another, if that covers its host.
  const isProvidedByAny = ({ namespace, host, secretName }: TlsHost): boolean =>
    [host, wildcardOf(host)].some((name) =>
      after?.get(`${namespace} ${name}`)?.some((one) => one.isProvided && one.secretName === secretName),
    )
  const [withoutEntry, withoutSecret] = [false, true].map(
    (needsSecret) => new Set([...inputs[1].snapshot.ingresses].flatMap((one) => uncoveredNamesOf(one, needsSecret))),
  )
  const names = [...new Set([...(before?.keys() ?? []), ...(after?.keys() ?? [])])].flatMap((key) => {
    const [oldHosts, newHosts] = [before?.get(key) ?? [], after?.get(key) ?? []]
    const isNewNeed = (one: TlsHost): boolean =>
      !isProvidedByAny(one) &&
      (oldHosts.length > 0 || mayBeTypo(one)) &&
      !oldHosts.some((old) => !old.isProvided && old.secretName === one.secretName)
    const mayBeRequested = ({ host, owner, secretName, hasOtherNames }: TlsHost): boolean => {
      const uncovered = secretName === '' ? withoutEntry : withoutSecret
      const losesSecret = !newUses.has(`${owner} ${secretName}`)
      return hasOtherNames || !!uncovered?.has(host) || (losesSecret && !!uncovered?.has(owner))
    }
    const [affected, field] =
      newHosts.length > 0 ? [newHosts.filter(isNewNeed), 'secretName'] : [oldHosts.filter(mayBeRequested), 'hosts']
    // A host that comes or goes is reported as exposed or cut. A wildcard, which no rule has, goes with its Ingress.
    const staysServed = ({ owner }: TlsHost): boolean =>
      served.every((side) => side.has(served.some((one) => one.has(key)) ? key : owner))
    return affected.filter(staysServed).map(({ owner }) => `${owner} (changed) [spec.tls[*].${field}]`)
  })
  return titledListLines('certificates that the files do not provide', [...new Set(names)].sort())
}

function tlsHostsOf({ objects, snapshot }: Input): readonly TlsHost[] {
  return [...snapshot.ingresses].flatMap((ingress) => {
    const ref = refOf(ingress, 'Ingress')
    const { namespace = 'default' } = ref
    return (ingress.spec?.tls ?? []).flatMap(({ hosts = [], secretName: name = '' }) => {
      const isProvided =
        name !== '' &&
        (!!snapshot.secrets.get(name, namespace) || isIssuedSecret(objects, { namespace, name }, ingress))
      return [...new Set([...hosts, ...ruleHostsOf(ingress).filter((host) => covers(hosts, host))])].map((host) => ({
        key: `${namespace} ${host}`,
        namespace,
        host,
        hasOtherNames: hasOtherNames(ingress),
        owner: printRef(ref),
        secretName: name,
        isProvided,
      }))
    })
  })
}

const wildcardOf = (host: string): string => host.replace(/^[^.]*/, '*')

/** A TLS entry without hosts covers every rule. */
const covers = (hosts: readonly string[], host: string): boolean =>
  hosts.length === 0 || hosts.includes(host) || hosts.includes(wildcardOf(host))

const ruleHostsOf = ({ spec }: Ingress): readonly string[] => (spec?.rules ?? [{}]).map(({ host = '' }) => host)

/**
 * Returns the hosts of the rules that the Ingress's own TLS entries do not cover, and their wildcards. If there are any,
 * it adds the Ingress's name, since a certificate may have more names than its entry lists.
 */
function uncoveredNamesOf(ingress: Ingress, needsSecret: boolean): readonly string[] {
  const entries = (ingress.spec?.tls ?? []).filter(({ secretName }) => secretName || !needsSecret)
  return ruleHostsOf(ingress)
    .filter((host) => !entries.some(({ hosts = [] }) => covers(hosts, host)))
    .flatMap((host) => [host, wildcardOf(host), printRef(refOf(ingress, 'Ingress'))])
}

function hasOtherNames(ingress: Ingress): boolean {
  return (
    ingress.spec?.defaultBackend !== undefined ||
    ruleHostsOf(ingress).some((host) => host === '' || host.startsWith('*')) ||
    Object.keys(ingress.metadata?.annotations ?? {}).some((key) => /alias|www/.test(key))
  )
}

/** Returns the name of each Ingress, and the key of each host of its rules. */
function hostsAndNamesOf({ snapshot }: Input): ReadonlySet<string> {
  return new Set(
    [...snapshot.ingresses].flatMap((ingress) => [
      printRef(refOf(ingress, 'Ingress')),
      ...(ingress.spec?.rules ?? []).map(({ host = '' }) => `${ingress.metadata?.namespace ?? 'default'} ${host}`),
    ]),
  )
}
