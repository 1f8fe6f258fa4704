// Adds annotations and objects that no tool knows to the files of seeded-front.ts. In the true cluster, each opens a way.

import type { KubeObject, Service } from '@kubewire/kube-model'
import type { Seeded } from '../../differential/seeded.ts'
import { object } from '../referee-cluster.ts'
import { release } from './objects.ts'
import type { Site } from './seeded-front.ts'

const internalKey = 'networking.gke.io/load-balancer-type'

const annotated = <T extends KubeObject>(one: T, annotations: object): T => ({
  ...one,
  metadata: { ...one.metadata, annotations: { ...one.metadata?.annotations, ...annotations } },
})

/**
 * Returns the edited files and what the additions open: the load balancers of controllers (`fronts`), the lists and
 * logins of sites (`protections`), and their Services (`services`).
 */
export function withUnknowns(random: Seeded, original: readonly KubeObject[], sites: readonly Site[]) {
  let files = original
  const opened = { fronts: new Set<string>(), protections: new Set<string>(), services: new Set<string>() }
  const word = (): string => `x${random.integer(0, 9999)}`
  const find = (kind: string, name: string) => files.find((one) => one.kind === kind && one.metadata?.name === name)
  const edit = (target: KubeObject, edited: KubeObject): void => {
    files = files.map((one) => (one === target ? edited : one))
  }
  const addNaming = ({ metadata: { name, namespace } = {} }: KubeObject): void => {
    const [own, spec] = random.pick<readonly [string | undefined, object]>([
      [namespace, { [random.pick(['service', 'target', 'upstream'])]: `${name}:80` }],
      [namespace, { routes: [{ to: { name } }] }],
      ['lab', { serviceName: name, serviceNamespace: namespace }],
      ['lab', { [word()]: `http://${name}.${namespace}.svc.cluster.local/` }],
    ])
    files = [...files, object(`${word()}.example.org/v1 Tunnel`, own, word(), { spec })]
  }

  for (const name of ['ingress-nginx', 'ingress-ts']) {
    const service = find('Service', `${name}-controller`)
    const installed = service ?? find('HelmRelease', name) ?? find('Application', name)
    if (installed === undefined || !random.chance(0.4)) continue
    opened.fronts.add(name)
    const key = `${random.pick(['networking.gke.io', 'service.beta.kubernetes.io', 'metallb.io'])}/${word()}`
    if (service && random.chance(0.5)) addNaming(service)
    else edit(installed, JSON.parse(JSON.stringify(installed).replace(`"${internalKey}"`, `"${key}":"true",$&`)))
  }
  for (const { name } of sites) {
    const service: Service = find('Service', name) ?? {}
    const ingress = find('Ingress', name)
    const kind = random.pick(['nothing', 'nothing', 'object', 'annotation', 'node port', 'setting'])
    if (kind === 'object') addNaming(service)
    if (kind === 'annotation') edit(service, annotated(service, { [`${word()}.example.org/expose`]: 'true' }))
    if (kind === 'node port')
      edit(
        service,
        annotated({ ...service, spec: { ...service.spec, type: 'LoadBalancer' } }, { [internalKey]: 'Internal' }),
      )
    if (kind !== 'nothing' && kind !== 'setting') opened.services.add(name)
    if (kind !== 'setting' || ingress === undefined) continue
    edit(ingress, annotated(ingress, { [`nginx.ingress.kubernetes.io/${word()}`]: 'true' }))
    opened.protections.add(name)
  }
  const hasController = original.some(
    ({ kind, metadata }) => kind !== 'ConfigMap' && metadata?.name?.startsWith('ingress-'),
  )
  if (!hasController && random.chance(0.5)) {
    const other = release(
      random.pick(['Flux', 'Argo CD'] as const),
      word(),
      {},
      random.pick(['nginx-ingress', 'kong', 'traefik']),
    )
    files = [...files.filter(({ kind }) => kind !== 'IngressClass'), other]
    for (const { name } of sites) if (find('Ingress', name)) opened.protections.add(name)
  }
  return { files, opened }
}
