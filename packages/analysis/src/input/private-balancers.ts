// The settings that make a load balancer private or public. Each key and value comes from its provider's documentation,
// or from "Internal load balancer" in the Kubernetes documentation of Services. The patterns of access.ts are only signs.

import type { Ingress, IngressClass, KubeObject, Service } from '@kubewire/kube-model'
import type { Gateway, GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { classOf, podTemplateOf } from '@kubewire/kube-model/infer'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { awsAnnotationPrefix as aws, isAwsClass } from './aws-forwarding.ts'
import { digestOf } from './digest.ts'
import type { Input } from './input.ts'
import { valuesAt } from './values-at.ts'

/** A setting that decides who can connect to a load balancer. */
export interface ScopeSetting {
  /** `unclear` is for a setting that the load balancer's controller may not read, or that the input lacks. */
  readonly scope: 'private' | 'public' | 'unclear'
  readonly field: string
  /** True for a class or a default, as opposed to an annotation or parameter that says so. */
  readonly isImplicit?: boolean
  /** Why the scope is `unclear`. */
  readonly why?: string
}

type Annotations = { readonly [key: string]: string }
type Row = readonly [key: string, privateValues: readonly string[], publicValues: readonly string[]]

const beta = 'service.beta.kubernetes.io/'
const switchRow = (key: string): Row => [key, ['true'], ['false']]
const schemeRow = (key: string): Row => [key, ['internal'], ['internet-facing']]

/** The annotations of a Service, other than those of AWS. */
const serviceRows: readonly Row[] = [
  switchRow(`${beta}azure-load-balancer-internal`),
  switchRow(`${beta}cce-load-balancer-internal-vpc`),
  switchRow(`${beta}oci-load-balancer-internal`),
  switchRow(`${beta}openstack-internal-load-balancer`),
  switchRow(`${beta}scw-loadbalancer-private`),
  switchRow('oci-network-load-balancer.oraclecloud.com/internal'),
  switchRow('load-balancer.hetzner.cloud/disable-public-network'),
  [`${beta}alibaba-cloud-loadbalancer-address-type`, ['intranet'], ['internet']],
  [`${beta}do-loadbalancer-network`, ['INTERNAL'], ['EXTERNAL']],
  ['service.kubernetes.io/ibm-load-balancer-cloud-provider-ip-type', ['private'], ['public']],
  ['networking.gke.io/load-balancer-type', ['Internal', 'internal'], ['External']],
  ['cloud.google.com/load-balancer-type', ['Internal', 'internal'], ['External']],
]
const awsInternalRow: Row = [`${aws}internal`, ['true', '0.0.0.0/0'], ['false']]
const funnelRow: Row = ['tailscale.com/funnel', [], ['true']]
const albSchemeRow = schemeRow('alb.ingress.kubernetes.io/scheme')
const applicationGatewayRow = switchRow('appgw.ingress.kubernetes.io/use-private-ip')

/** The classes of GKE, for Services, Ingresses and Gateways. */
const classScopes: ReadonlyMap<string, 'private' | 'public'> = new Map([
  ['networking.gke.io/l4-regional-internal', 'private'],
  ['networking.gke.io/l4-regional-external', 'public'],
  ['gce-internal', 'private'],
  ['gce', 'public'],
  ...['', '-mc'].flatMap((suffix): [string, 'private' | 'public'][] => [
    [`gke-l7-rilb${suffix}`, 'private'],
    [`gke-l7-cross-regional-internal-managed${suffix}`, 'private'],
    [`gke-l7-gxlb${suffix}`, 'public'],
    [`gke-l7-global-external-managed${suffix}`, 'public'],
    [`gke-l7-regional-external-managed${suffix}`, 'public'],
  ]),
])

const annotationsOf = ({ metadata }: KubeObject): Annotations => metadata?.annotations ?? {}
const annotationsField = 'metadata.annotations'

function readRows(annotations: Annotations, rows: readonly Row[]): readonly ScopeSetting[] {
  return rows.flatMap(([key, privateValues, publicValues]): ScopeSetting[] => {
    const value = String(annotations[key])
    if (privateValues.includes(value)) return [{ scope: 'private', field: annotationsField }]
    return publicValues.includes(value) ? [{ scope: 'public', field: annotationsField }] : []
  })
}

/** Returns the setting for a class that has only one kind of load balancer. */
export function classSettings(name: string, field: string): readonly ScopeSetting[] {
  const scope = classScopes.get(name)
  return scope ? [{ scope, field, isImplicit: true }] : []
}

/** Returns the settings of a LoadBalancer Service. A cloud's controller ignores a Service of another class. */
export function serviceSettings(input: Input, service: Service): readonly ScopeSetting[] {
  const annotations = annotationsOf(service)
  const className = service.spec?.loadBalancerClass
  const field = 'spec.loadBalancerClass'
  if (className === 'tailscale') return tailscaleSettings(annotations, field)
  if (className && !isAwsClass(className)) return classSettings(className, field)
  const ofAws = awsSettings(input, annotations, className)
  return className ? ofAws : [...ofAws, ...readRows(annotations, serviceRows)]
}

/** Reports whether the AWS Load Balancer Controller or EKS Auto Mode serves a Service, not the older cloud provider. */
function isOfAwsController(annotations: Annotations, className: string | undefined): boolean {
  return className ? isAwsClass(className) : ['external', 'nlb-ip'].includes(annotations[`${aws}type`] ?? '')
}

function awsSettings(input: Input, annotations: Annotations, className: string | undefined): readonly ScopeSetting[] {
  const [scheme] = readRows(annotations, [schemeRow(`${aws}scheme`)])
  const internal = readRows(annotations, [awsInternalRow])
  const isCertain = isOfAwsController(annotations, className)
  if (scheme?.scope === 'private' && annotations[`${aws}type`] === 'nlb' && !isCertain && internal.length === 0)
    return [
      { ...scheme, scope: 'unclear', why: "AWS's older controller, which serves the type nlb, ignores the scheme" },
    ]
  if (scheme) return [scheme]
  if (`${aws}scheme` in annotations && isCertain) return []
  if (`${aws}internal` in annotations || !isCertain) return internal
  return awsDefault(input, className ? 'spec.loadBalancerClass' : annotationsField)
}

const changesAwsDefault = memoizeByIdentity((objects: Input['objects']) =>
  objects.some((object) =>
    valuesAt(podTemplateOf(object), 'spec.containers.args').some((arg) =>
      /^--default-load-balancer-scheme(?!=internal$)/.test(String(arg)),
    ),
  ),
)

function awsDefault({ objects, skipped = [] }: Input, field: string): readonly ScopeSetting[] {
  const isChangedByRelease = skipped.some(({ values = {} }) =>
    Object.entries(values).some(
      ([path, digest]) => path.endsWith('defaultLoadBalancerScheme') && digest !== digestOf('internal'),
    ),
  )
  return isChangedByRelease || changesAwsDefault(objects) ? [] : [{ scope: 'private', field, isImplicit: true }]
}

function tailscaleSettings(annotations: Annotations, field: string): readonly ScopeSetting[] {
  const [key] = funnelRow
  if (String(annotations[key] ?? 'false') === 'false') return [{ scope: 'private', field, isImplicit: true }]
  return readRows(annotations, [funnelRow])
}

/**
 * Returns the settings of an Ingress whose controller creates a load balancer for it, and undefined for any other. The
 * IngressClass shows the product or, without one, the class's name.
 */
export function ingressSettings(input: Input, ingress: Ingress): readonly ScopeSetting[] | undefined {
  const name = classOf(ingress) ?? ''
  const product = ingressClassOf(input, ingress)?.spec?.controller ?? name
  const annotations = annotationsOf(ingress)
  const field = 'spec.ingressClassName'
  if (classScopes.has(name)) return classSettings(name, field)
  if (['tailscale', 'tailscale.com/ts-ingress'].includes(product)) return tailscaleSettings(annotations, field)
  if (/^azure[/-]application-gateway$/.test(product)) return readRows(annotations, [applicationGatewayRow])
  return isAlb(input, ingress) ? albSettings(input, ingress) : undefined
}

/** Returns the public values among the annotations of an Ingress whose product is not known. */
export function publicIngressSettings(ingress: Ingress): readonly ScopeSetting[] {
  return readRows(annotationsOf(ingress), [albSchemeRow, funnelRow]).filter(({ scope }) => scope === 'public')
}

const clusterObjectsOf = memoizeByIdentity((objects: Input['objects']) =>
  objects.filter(({ kind }) => kind === 'IngressClass' || kind === 'IngressClassParams'),
)

function findClusterObject({ objects }: Input, kind: string, name: string | undefined): KubeObject | undefined {
  return clusterObjectsOf(objects).findLast((one) => one.kind === kind && one.metadata?.name === name)
}

/** Returns the IngressClass of an Ingress, if the input declares it. */
export function ingressClassOf(input: Input, ingress: Ingress): IngressClass | undefined {
  return findClusterObject(input, 'IngressClass', classOf(ingress))
}

function isAlb(input: Input, ingress: Ingress): boolean {
  const controller = ingressClassOf(input, ingress)?.spec?.controller
  if (controller === undefined) return /^(?!.*nginx).*\balb\b/.test(classOf(ingress) ?? '')
  return ['ingress.k8s.aws/alb', 'eks.amazonaws.com/alb'].includes(controller)
}

/** The class's parameters override the annotations of an Ingress. */
function albOf(input: Input, ingress: Ingress): { readonly group: string; readonly settings: readonly ScopeSetting[] } {
  const [name] = valuesAt(ingressClassOf(input, ingress), 'spec.parameters.name').map(String)
  const parameters = name === undefined ? {} : findClusterObject(input, 'IngressClassParams', name)
  const annotations = annotationsOf(ingress)
  const [group = annotations['alb.ingress.kubernetes.io/group.name'] ?? ''] = valuesAt(parameters, 'spec.group.name')
  const [key] = albSchemeRow
  const [ofClass] = valuesAt(parameters, 'spec.scheme')
  const scheme = ofClass ?? annotations[key]
  const field = ofClass === undefined && scheme !== undefined ? annotationsField : 'spec.ingressClassName'
  const [setting] = readRows({ [key]: String(scheme) }, [albSchemeRow])
  const unclear = (why: string): ScopeSetting => ({ scope: 'unclear', field, why, isImplicit: setting === undefined })
  if (parameters === undefined && setting?.scope !== 'public')
    return { group: String(group), settings: [unclear(`IngressClassParams ${name} is not in the input`)] }
  if (scheme === undefined) return { group: String(group), settings: [] }
  return { group: String(group), settings: [setting ? { ...setting, field } : unclear(`the scheme is ${scheme}`)] }
}

const albGroupsOf = memoizeByIdentity((input: Input) =>
  Map.groupBy(
    [...input.snapshot.ingresses].filter((one) => isAlb(input, one)).map((one) => albOf(input, one)),
    ({ group }) => group,
  ),
)

/** The Ingresses of a group share one ALB, so the scheme of any applies to all. */
function albSettings(input: Input, ingress: Ingress): readonly ScopeSetting[] {
  const own = albOf(input, ingress)
  const others = own.group === '' ? [] : (albGroupsOf(input).get(own.group) ?? [])
  const settings = [own, ...others].flatMap((one) => one.settings)
  // A class of another name usually has parameters, which only its IngressClass shows.
  const hasDefault = classOf(ingress) === 'alb' || ingressClassOf(input, ingress) !== undefined
  return settings.length === 0 && hasDefault ? awsDefault(input, 'spec.ingressClassName') : settings
}

/** Returns the annotations that a Gateway's controller puts on its Service. Istio falls back to the Gateway's own. */
export function serviceAnnotationsOf({ gatewayClasses }: GatewaySnapshot, gateway: Gateway): Annotations {
  const { gatewayClassName = '', infrastructure } = gateway.spec ?? {}
  const isIstio = /^istio\b/.test(gatewayClasses?.get(gatewayClassName)?.spec?.controllerName ?? gatewayClassName)
  return infrastructure?.annotations ?? (isIstio ? annotationsOf(gateway) : {})
}
