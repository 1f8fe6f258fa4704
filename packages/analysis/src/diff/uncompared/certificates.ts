// Finds the hosts of Ingresses whose clients may no longer get a valid certificate. A listener's Secret is a premise of
// its connections instead.

import { groupBy, printRef, refOf } from '@kubewire/kube-model'
import type { Input } from '../../input/input.ts'
import { isIssuedSecret } from '../../input/issued-secrets.ts'
import { titledListLines } from './changed-values.ts'

/** One host of an Ingress's `spec.tls`. */
interface TlsHost {
  /** `NAMESPACE HOST` */
  readonly key: string
  readonly owner: string
  /** Empty for the controller's default certificate. */
  readonly secretName: string
  /** True if the files have the Secret, or something that writes it. */
  readonly isProvided: boolean
}

/** Returns a line that names each Ingress with a host that loses its TLS entry, or now needs a Secret from elsewhere. */
export function describeUncertainCertificates(inputs: readonly [Input, Input]): readonly string[] {
  const [before, after] = inputs.map((input) => groupBy(tlsHostsOf(input), ({ key }) => key))
  const served = inputs.map(hostsAndNamesOf)
  const names = [...new Set([...(before?.keys() ?? []), ...(after?.keys() ?? [])])].flatMap((key) => {
    const [oldHosts, newHosts] = [before?.get(key) ?? [], after?.get(key) ?? []]
    const isNewNeed = ({ secretName, isProvided }: TlsHost): boolean =>
      !isProvided &&
      (secretName !== '' || oldHosts.length > 0) &&
      !oldHosts.some((old) => !old.isProvided && old.secretName === secretName)
    const [affected, field] = newHosts.length > 0 ? [newHosts.filter(isNewNeed), 'secretName'] : [oldHosts, 'hosts']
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
      const covered = hosts.length > 0 ? hosts : (ingress.spec?.rules ?? [{}]).map(({ host = '' }) => host)
      return covered.map((host) => ({
        key: `${namespace} ${host}`,
        owner: printRef(ref),
        secretName: name,
        isProvided,
      }))
    })
  })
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
