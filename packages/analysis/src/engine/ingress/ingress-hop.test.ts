import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import {
  app,
  controllerDeployment,
  deployment,
  ingress,
  ingressClass,
  policy,
  withLoadBalancerStatus,
} from '../../fixtures/objects.ts'

const question = { to: 'http://shop.test/', isComplete: true }
const site = (ingressClassName, annotations = {}, more = {}, name = 'x') =>
  ingress(name, ['/ Prefix a'], annotations, { ingressClassName, ...more })
const annotated = (name) => site(undefined, { 'kubernetes.io/ingress.class': name })
const nginx = ingressClass('nginx')
const traefik = ingressClass('traefik', 'traefik.io/ingress-controller')
const [unserved, badClass] = ['at route: Ingress x status.loadBalancer', 'at route: Ingress x spec.ingressClassName']

describe('the Ingress that claims a host', () => {
  const broken = (host, name) => ingress(name, ['/ Prefix gone'], {}, { host, ingressClassName: name })
  itAnswers(app('a'), question, [
    [
      'by a wildcard goes before one without a host',
      [broken('', 'any'), site('wild', {}, { host: '*.test' })],
      {},
      'reaches a',
    ],
    [
      'counts with its best rule',
      [broken('*.test', 'wild'), site('b', {}, { rules: [{}, ...site().spec.rules] })],
      {},
      'reaches a',
    ],
    [
      'speaks for its class',
      [broken('*.test', 'wild'), site('b', {}, { host: '' }, 'any'), site('b')],
      {},
      'reaches a',
    ],
    [
      'by name is the cause of a 404',
      ['', 'shop.test'].map((host) => ingress(host ? 'x' : 'any', ['/a Exact a'], {}, { host, ingressClassName: 'b' })),
      {},
      'fails at route: Ingress x spec.rules',
    ],
    [
      'needs more than a TLS entry',
      [site('b', {}, { host: 'other.test', tls: [{ hosts: ['shop.test'] }] })],
      {},
      'fails at route',
    ],
  ])
})

describe('the annotations of ingress-nginx apply', () => {
  const moved = { 'permanent-redirect': 'https://other.test/' }
  itAnswers(app('a'), question, [
    [
      'to a second class of that controller',
      [ingressClass('private', 'k8s.io/private'), site('private', moved)],
      {},
      'reaches',
    ],
    [
      'to an Ingress without a class',
      [site(undefined, { 'x.test/a': 'b', ...moved }), site(undefined, {}, { host: '*.test' }, 'y')],
      {},
      'reaches',
      { notes: /Ingress default\/x has no class/ },
    ],
    [
      'not to a class of another product',
      [site('traefik', moved)],
      {},
      'reaches a',
      { notes: /class traefik is assumed/ },
    ],
    [
      'not to an Ingress without a class that has none of them',
      [site(undefined, { 'haproxy.org/auth-type': 'basic' })],
      {},
      'unknown at route: Ingress x metadata.annotations["haproxy.org/auth-type"]',
    ],
  ])
})

describe('the Pods of the controller', () => {
  // Only a controller that is found meets this policy.
  const muted = policy('edge/deny', '', { policyTypes: ['Egress'] })
  const [found, unseen] = ['fails at egress: NetworkPolicy edge/deny spec.egress', 'reaches a']
  const labelled = (labels, ...args) => deployment('edge/proxy', { labels, container: { args } })
  const started = (...args) => labelled({ a: 'b' }, '--v=2', ...args)
  const inner = [ingressClass('inner', 'k8s.io/inner'), site('inner')]

  itAnswers([...app('a'), muted, site('nginx')], question, [
    ['are known by their name', [controllerDeployment('ingress-ts')], {}, found],
    ['by the label app', [labelled({ app: 'ingress-nginx' })], {}, found],
    ['by their program', [started('/nginx-ingress-controller')], {}, found],
    ['by their controller class', [...inner, started('--controller-class=k8s.io/inner')], {}, found],
    [
      'by their Ingress class',
      [...inner, controllerDeployment('ingress-nginx', { args: ['--ingress-class=inner'] })],
      {},
      found,
    ],
    [
      'by the default controller class',
      [ingressClass('inner'), site('inner'), controllerDeployment('ingress-nginx')],
      {},
      found,
    ],
    [
      'for an Ingress without a class',
      [site(undefined, { 'ssl-redirect': 'false' }), controllerDeployment('ingress-nginx')],
      {},
      found,
    ],
    [
      'by the product that the class is named after',
      [site('traefik-public'), controllerDeployment('traefik')],
      {},
      found,
    ],
    [
      'by the product of the IngressClass',
      [ingressClass('public', 'haproxy.org/ingress'), site('public'), controllerDeployment('haproxy-ingress')],
      {},
      found,
    ],
    ['are not those of another class', [...inner, controllerDeployment('ingress-nginx')], {}, unseen],
    [
      'nor those of another product',
      [site('kong'), controllerDeployment('traefik'), controllerDeployment('ingress-nginx')],
      {},
      unseen,
    ],
    ['nor any, for an unknown product', [site('other'), controllerDeployment('traefik')], {}, unseen],
    [
      'nor those with a similar name',
      [
        controllerDeployment('my-ingress-nginx'),
        controllerDeployment('ingress-nginx-errors'),
        started('/bin/nginx-ingress-controller', '/nginx-ingress-controller-test'),
      ],
      {},
      unseen,
    ],
    [
      'nor its default backend',
      [labelled({ app: 'ingress-nginx', 'app.kubernetes.io/component': 'default-backend' })],
      {},
      unseen,
    ],
  ])

  const job = { ...controllerDeployment('traefik'), apiVersion: 'batch/v1', kind: 'Job' }
  itAnswers([...app('a'), traefik, site('traefik')], { ...question, isCluster: true }, [
    ['nor a job', [job], {}, `unknown ${unserved}`],
  ])
})

describe('in files, an Ingress', () => {
  itAnswers(app('a'), question, [
    [
      'of a class that does not exist',
      [traefik, site('treafik')],
      {},
      `fails ${badClass}`,
      { says: /IngressClass treafik/, fix: /^use the class traefik$/, path: 'route Ingress x' },
    ],
    [
      'of a class that other files may have',
      [traefik, site('other')],
      { isComplete: false },
      'reaches a',
      { notes: /class other is assumed/ },
    ],
    [
      'without a class, whose controller is not named',
      [site(), policy('deny', '')],
      {},
      'fails at ingress: NetworkPolicy deny spec.ingress',
      { says: /from the Ingress controller/ },
    ],
  ])
})

describe('on a cluster, an Ingress with', () => {
  const running = controllerDeployment('ingress-nginx')
  itAnswers(app('a'), { ...question, isCluster: true }, [
    [
      'a misspelt class annotation',
      [nginx, running, annotated('ngnix')],
      {},
      `fails ${unserved}`,
      { says: /Ingress default\/x.*class ngnix/ },
    ],
    ['a class annotation without a controller', [annotated('traefik')], {}, `fails ${unserved}`],
    ['that annotation, where RBAC hides Pods', [annotated('traefik')], { hiddenKinds: ['Pod'] }, `unknown ${unserved}`],
    [
      'that annotation, where RBAC hides IngressClasses',
      [annotated('traefik')],
      { hiddenKinds: ['IngressClass'] },
      `unknown ${unserved}`,
    ],
    [
      'a class annotation with its controller',
      [annotated('traefik'), controllerDeployment('traefik')],
      {},
      'reaches a',
    ],
    [
      'a class that some Pod is named after',
      [annotated('contour'), deployment('contour', { container: { args: ['serve'] } })],
      {},
      `unknown ${unserved}`,
    ],
    [
      "a class in some Pod's arguments",
      [annotated('contour'), deployment('edge', { container: { args: ['--class=contour'] } })],
      {},
      `unknown ${unserved}`,
    ],
    ["GKE's class", [annotated('gce-internal')], {}, `unknown ${unserved}`],
    [
      'a class without a controller',
      [traefik, site('traefik')],
      {},
      `unknown ${unserved}`,
      { backends: ['Deployment a:8080'] },
    ],
    ['an empty status', [traefik, { ...site('traefik'), status: { loadBalancer: {} } }], {}, `unknown ${unserved}`],
    ['an address from an unseen controller', [withLoadBalancerStatus(site('other'), '203.0.113.1')], {}, 'reaches a'],
    [
      'a class that does not exist',
      [nginx, traefik, site('ngnix')],
      {},
      `fails ${badClass}`,
      { path: 'route Ingress x' },
    ],
    ['a class, where none exists', [site('traefik')], {}, `fails ${badClass}`, { fix: /install/ }],
    ['no class, where none exists', [site()], {}, `fails ${badClass}`],
    [
      'no class, under ingress-nginx',
      [nginx, running, site()],
      {},
      `fails ${badClass}`,
      { fix: /^use the class nginx$/ },
    ],
    [
      'no class, under an ingress-nginx that takes such Ingresses',
      [
        nginx,
        controllerDeployment('ingress-nginx', { args: ['/nginx-ingress-controller', '--watch-ingress-without-class'] }),
        site(),
      ],
      {},
      'reaches a',
    ],
    [
      'no class, under an ingress-nginx that is not seen',
      [nginx, site()],
      {},
      `unknown ${badClass}`,
      { path: 'route Ingress x > route Ingress x > service Service a > ingress > backend Deployment a' },
    ],
    ['no class, beside another controller', [nginx, running, traefik, site()], {}, `unknown ${badClass}`],
  ])
})
