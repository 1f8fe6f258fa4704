// Finds the hosts of Ingresses whose clients may no longer get a valid certificate. A listener's Secret is a premise of
// its connections instead.

import { type Ingress, printRef, refOf } from '@kubewire/kube-model'
import type { Input } from '../../input/input.ts'
import { isIssuedSecret } from '../../input/issued-secrets.ts'
import { titledListLines } from './compare-digests.ts'

/** One host of an Ingress's `spec.tls`. */
interface TlsHost {
  /** `NAMESPACE HOST` */
  readonly key: string
  readonly namespace: string
  readonly host: string
  /** The Ingress, such as `Ingress shop/web`. */
  readonly owner: string
  /** True if the Ingress may answer for a name that none of its rules spells out. */
  readonly hasOtherNames: boolean
  /** Empty for the controller's default certificate. */
  readonly secretName: string
  /** True if the files have the Secret, or something that writes it for this host. */
  readonly isProvided: boolean
}

/** Returns a line that names each Ingress with a host that loses its TLS entry, or now needs a Secret from elsewhere. */
export function describeUncertainCertificates([before, after]: readonly [Input, Input]): readonly string[] {
  const [oldHosts, newHosts] = [tlsHostsOf(before), tlsHostsOf(after)]
  const staysServed = createServedCheck([before, after])
  const describe = (hosts: readonly TlsHost[], field: string): readonly string[] =>
    hosts.filter(staysServed).map(({ owner }) => `${owner} (changed) [spec.tls[*].${field}]`)
  const names = [
    ...describe(hostsLosingEntry(oldHosts, newHosts, after), 'hosts'),
    ...describe(hostsNeedingSecret(oldHosts, newHosts, after), 'secretName'),
  ]
  return titledListLines('certificates that the files do not provide', [...new Set(names)].sort())
}

/** Returns the old hosts that no TLS entry has any more, although clients may still request them. */
function hostsLosingEntry(oldHosts: readonly TlsHost[], newHosts: readonly TlsHost[], after: Input): TlsHost[] {
  const newKeys = new Set(newHosts.map(({ key }) => key))
  const newUses = new Set(newHosts.map(({ owner, secretName }) => `${owner} ${secretName}`))
  const withoutEntry = uncoveredRulesOf(after, { needsSecret: false })
  const withoutSecret = uncoveredRulesOf(after, { needsSecret: true })
  return oldHosts.filter(({ key, host, owner, secretName, hasOtherNames }) => {
    const uncovered = secretName === '' ? withoutEntry : withoutSecret
    // A certificate may have more names than its entry lists, so any uncovered rule may have relied on a lost Secret.
    const mayHaveUsedSecret = !newUses.has(`${owner} ${secretName}`) && uncovered.owners.has(owner)
    return !newKeys.has(key) && (hasOtherNames || uncovered.hosts.has(host) || mayHaveUsedSecret)
  })
}

/** Returns the new hosts whose Secret the files do not provide, unless the old side already relied on that Secret. */
function hostsNeedingSecret(oldHosts: readonly TlsHost[], newHosts: readonly TlsHost[], after: Input): TlsHost[] {
  const oldByKey = Map.groupBy(oldHosts, ({ key }) => key)
  const secretOf = ({ namespace, secretName }: TlsHost): string => `${namespace}/${secretName}`
  const oldSecrets = new Set(oldHosts.filter(({ isProvided }) => !isProvided).map(secretOf))
  const oldOwners = new Set(oldHosts.map(({ owner }) => owner))
  const hasCertificates =
    oldHosts.some(({ isProvided }) => isProvided) ||
    after.objects.some((one) => one.kind === 'Certificate' || ('type' in one && one.type === 'kubernetes.io/tls'))
  return newHosts.filter((one) => {
    if (one.isProvided) return false
    const oldEntries = oldByKey.get(one.key)
    if (oldEntries) return !oldEntries.some((old) => !old.isProvided && old.secretName === one.secretName)
    // A host without TLS has no certificate to lose. But among provided certificates, a missing one suggests a typo.
    return (hasCertificates || oldOwners.has(one.owner)) && one.secretName !== '' && !oldSecrets.has(secretOf(one))
  })
}

/** A host that comes or goes is reported as exposed or cut. A wildcard, which no rule has, goes with its Ingress. */
function createServedCheck(inputs: readonly Input[]): (host: TlsHost) => boolean {
  const sides = inputs.map(({ snapshot }) => [...snapshot.ingresses])
  const keysOf = ({ metadata, spec }: Ingress): readonly string[] =>
    (spec?.rules ?? []).map(({ host = '' }) => `${metadata?.namespace ?? 'default'} ${host}`)
  const keys = sides.map((ingresses) => new Set(ingresses.flatMap(keysOf)))
  const owners = sides.map((ingresses) => new Set(ingresses.map(nameOf)))
  return ({ key, owner }) =>
    keys.some((side) => side.has(key)) ? keys.every((side) => side.has(key)) : owners.every((side) => side.has(owner))
}

function tlsHostsOf({ objects, snapshot }: Input): readonly TlsHost[] {
  const all = [...snapshot.ingresses].flatMap((ingress) => {
    const { namespace = 'default' } = refOf(ingress, 'Ingress')
    return (ingress.spec?.tls ?? []).flatMap(({ hosts = [], secretName: name = '' }) => {
      const isProvided =
        name !== '' &&
        (!!snapshot.secrets.get(name, namespace) || isIssuedSecret(objects, { namespace, name }, ingress))
      return [...new Set([...hosts, ...ruleHostsOf(ingress).filter((host) => covers(hosts, host))])].map((host) => ({
        key: `${namespace} ${host}`,
        namespace,
        host,
        hasOtherNames: hasOtherNames(ingress),
        owner: nameOf(ingress),
        secretName: name,
        isProvided,
      }))
    })
  })
  // An Ingress may use the Secret that is issued for another, if that covers its host.
  const provided = new Set(all.flatMap(({ key, secretName, isProvided }) => (isProvided ? `${key} ${secretName}` : [])))
  return all.map((one) => ({
    ...one,
    isProvided: [one.host, wildcardOf(one.host)].some((host) =>
      provided.has(`${one.namespace} ${host} ${one.secretName}`),
    ),
  }))
}

const nameOf = (ingress: Ingress): string => printRef(refOf(ingress, 'Ingress'))

const wildcardOf = (host: string): string => host.replace(/^[^.]*/, '*')

/** A TLS entry without hosts covers every rule. */
const covers = (hosts: readonly string[], host: string): boolean =>
  hosts.length === 0 || hosts.includes(host) || hosts.includes(wildcardOf(host))

const ruleHostsOf = ({ spec }: Ingress): readonly string[] => (spec?.rules ?? [{}]).map(({ host = '' }) => host)

/** Returns the hosts of the rules that their Ingress's TLS entries do not cover, their wildcards, and those Ingresses. */
function uncoveredRulesOf(
  { snapshot }: Input,
  { needsSecret }: { readonly needsSecret: boolean },
): { readonly hosts: ReadonlySet<string>; readonly owners: ReadonlySet<string> } {
  const rules = [...snapshot.ingresses].flatMap((ingress) => {
    const entries = (ingress.spec?.tls ?? []).filter(({ secretName }) => secretName || !needsSecret)
    const hosts = ruleHostsOf(ingress).filter((host) => !entries.some(({ hosts = [] }) => covers(hosts, host)))
    return hosts.map((host) => ({ host, owner: nameOf(ingress) }))
  })
  return {
    hosts: new Set(rules.flatMap(({ host }) => [host, wildcardOf(host)])),
    owners: new Set(rules.map(({ owner }) => owner)),
  }
}

function hasOtherNames(ingress: Ingress): boolean {
  return (
    ingress.spec?.defaultBackend !== undefined ||
    ruleHostsOf(ingress).some((host) => host === '' || host.startsWith('*')) ||
    Object.keys(ingress.metadata?.annotations ?? {}).some((key) => /alias|www/.test(key))
  )
}
