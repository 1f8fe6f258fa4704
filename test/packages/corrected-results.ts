// The results of earlier releases that were wrong. A result that was right never belongs here: restore it instead.

import type { Fields } from '../releases/fields.ts'
import type { Subject } from '../releases/observation.ts'
import * as triggers from '../releases/triggers.ts'

/** A kind of difference that `pnpm against` accepts. */
export interface CorrectedKind {
  /** CHANGELOG.md or docs/upgrading.md must have these words, unless the kind is open. */
  readonly name: string
  /** The releases with the wrong result. With `today` among them, the kind is open. */
  readonly wrongIn: readonly string[]
  /** An object without what triggers the difference. On such objects, both versions must agree. */
  readonly withoutTrigger: (object: Fields, all: readonly Fields[]) => Fields | undefined
  readonly directions: readonly Direction[]
  /** Why the result was wrong, by an outside referee where there is one. */
  readonly reason: string
}

interface Direction {
  readonly subjects: readonly Subject[]
  /** The start of what was asked, such as `call`, `GET` or `toReach`. */
  readonly asked: string
  readonly wrong: readonly string[]
  readonly right: readonly string[]
}

const generators: readonly Subject[] = ['createResolver', 'generateRules', 'generateNginx']
const noLongerAnError: Direction = { subjects: generators, asked: 'call', wrong: ['error'], right: ['ok'] }
const deletionFailsTheGate: Direction = {
  subjects: ['diff'],
  asked: 'an Ingress is deleted',
  wrong: ['exit 0'],
  right: ['exit 1'],
}
const protectionsAreRemoved = { subjects: ['diff'], asked: 'an Ingress loses its protections' } as const
const routesSnapshotChanges: Direction = {
  subjects: ['snapshots'],
  asked: 'routes()',
  wrong: ['text'],
  right: ['text'],
}
/** What the rules of a valid Ingress may do with a request. */
const byItsRules = ['served', 'login', '308', '401', '403', '404', '503']

const before060 = ['a60a79a9', '5ae877ea', 'b5726832', 'e573e0ea', '9fbab0ca']
const through060 = [...before060, '96e21053']
const through070 = [...through060, '3905d44f']

const ingressIsUndecided: readonly Direction[] = [
  { subjects: ['loadCluster'], asked: 'toReach http', wrong: ['passes'], right: ['throws'] },
  { subjects: ['loadCluster'], asked: 'toServe', wrong: ['passes', 'fails'], right: ['throws'] },
  { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['fails'], right: ['throws'] },
]

const ingressIsServed: readonly Direction[] = [
  { subjects: ['loadCluster'], asked: 'GET', wrong: ['403', '404'], right: byItsRules },
  { subjects: ['loadCluster'], asked: 'toReach http', wrong: ['fails', 'throws'], right: ['passes'] },
  { subjects: ['loadCluster'], asked: 'toServe', wrong: ['passes', 'fails', 'throws'], right: ['passes', 'fails'] },
  { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['passes', 'throws'], right: ['fails'] },
  { ...routesSnapshotChanges, asked: 'nginxConfig()' },
  routesSnapshotChanges,
]

export const correctedKinds: readonly CorrectedKind[] = [
  {
    name: 'a blank Helm value',
    wrongIn: ['5ae877ea'],
    withoutTrigger: triggers.withoutNulls,
    directions: [
      noLongerAnError,
      { subjects: ['generateNginx'], asked: 'GET', wrong: ['403', '404', '503', 'served'], right: byItsRules },
      routesSnapshotChanges,
    ],
    reason: 'kube-apiserver accepts null in a map of strings, and stores an empty string.',
  },
  {
    name: 'empty fields such as `externalIPs: []`',
    wrongIn: ['a60a79a9', '5ae877ea'],
    withoutTrigger: triggers.withoutEmptyFields,
    directions: [routesSnapshotChanges],
    reason: 'kube-apiserver does not store them, so files and a live cluster gave different snapshots.',
  },
  {
    name: 'a null deny list',
    wrongIn: ['a60a79a9'],
    withoutTrigger: triggers.withoutNullDenyList,
    directions: [
      { subjects: ['generateNginx'], asked: 'call', wrong: ['ok'], right: ['error'] },
      { subjects: ['generateNginx'], asked: 'GET', wrong: byItsRules, right: ['503'] },
    ],
    reason:
      'kube-apiserver stores an empty string, and ingress-nginx then answers 503 (the case lists-that-are-there-and-empty-deny).',
  },
  {
    name: "another controller's Ingress",
    wrongIn: ['5ae877ea'],
    withoutTrigger: triggers.withoutProtectionsOfOtherClass,
    directions: [{ subjects: ['generateNginx'], asked: 'GET', wrong: ['403', '404', '503'], right: byItsRules }],
    reason: 'ingress-nginx ignores the Ingresses of other classes, as the IngressClass API requires.',
  },
  {
    name: 'a label such as `enable-modsecurity`',
    wrongIn: ['5ae877ea'],
    withoutTrigger: triggers.withoutProtectionLikeLabels,
    directions: [
      noLongerAnError,
      { subjects: ['generateNginx'], asked: 'GET', wrong: ['403', '503'], right: byItsRules },
    ],
    reason: 'kube-apiserver accepts the label, and ingress-nginx reads no setting from labels.',
  },
  {
    name: 'an Ingress or Secret of another API group',
    wrongIn: ['5ae877ea'],
    withoutTrigger: triggers.withoutNamesakeKinds,
    directions: [noLongerAnError],
    reason: 'kube-apiserver keeps the objects of each group apart, whatever their kind and name.',
  },
  {
    name: 'a namesake from another API group',
    wrongIn: ['a60a79a9', '5ae877ea'],
    withoutTrigger: triggers.withoutNamesakes,
    directions: [
      { ...noLongerAnError, subjects: ['generateNginx'] },
      { subjects: ['generateNginx'], asked: 'GET', wrong: byItsRules, right: byItsRules },
    ],
    reason: 'It replaced the Ingress or Secret of that name. kube-apiserver keeps both.',
  },
  {
    name: 'a canary whose stable Service has no endpoints',
    wrongIn: ['a60a79a9', '5ae877ea'],
    withoutTrigger: triggers.withoutCanaries,
    directions: [
      { subjects: ['generateNginx', 'loadCluster'], asked: 'GET', wrong: ['503'], right: ['served'] },
      { subjects: ['loadCluster'], asked: 'toReach http', wrong: ['fails'], right: ['passes'] },
      { subjects: ['test'], asked: 'assertion', wrong: ['passed'], right: ['failed'] },
      { subjects: ['test'], asked: 'call', wrong: ['exit 0'], right: ['exit 1'] },
    ],
    reason:
      'Argo Rollouts scales the stable Service to zero at weight 100, and reports the 503 as an outage (its issue 1820).',
  },
  {
    name: 'a Pod without `ports`',
    wrongIn: ['5ae877ea'],
    withoutTrigger: triggers.withPortsOfSameImage,
    directions: [
      { subjects: ['loadCluster'], asked: 'toReach', wrong: ['throws'], right: ['passes'] },
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['throws'], right: ['fails'] },
    ],
    reason: 'By the Pod API, a port that is not listed is reachable all the same.',
  },
  {
    name: 'an internal Ingress or Gateway',
    wrongIn: ['a60a79a9', '5ae877ea'],
    withoutTrigger: triggers.withoutInternalLoadBalancer,
    directions: [
      { subjects: ['loadCluster'], asked: 'toReach http', wrong: ['passes', 'throws'], right: ['fails'] },
      // A matcher throws if its result is uncertain, for example because the input defines the Gateway several times.
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['fails', 'throws'], right: ['passes', 'throws'] },
    ],
    reason: 'The cloud provider gives its load balancer a private address, which no client on the internet can reach.',
  },
  {
    name: "a probe's undeclared port name",
    wrongIn: ['a60a79a9', '5ae877ea'],
    withoutTrigger: triggers.withoutProbesOfUndeclaredPorts,
    directions: [
      { subjects: ['lint'], asked: 'call', wrong: ['exit 0'], right: ['exit 1'] },
      { subjects: ['loadCluster'], asked: 'toReach', wrong: ['passes'], right: ['fails'] },
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['fails'], right: ['throws'] },
    ],
    reason: 'The kubelet cannot run such a readiness or startup probe, so the Pod never becomes ready.',
  },
  {
    name: 'weakened protections',
    wrongIn: ['a60a79a9'],
    withoutTrigger: triggers.withoutRulesOfOtherProtections,
    directions: [deletionFailsTheGate],
    reason: 'nginx serves the path of a deleted Ingress by the next broader rule, without its login or source ranges.',
  },
  {
    name: "an allow list lost beside another controller's",
    wrongIn: ['a60a79a9'],
    withoutTrigger: triggers.withoutForeignAllowLists,
    directions: [{ ...protectionsAreRemoved, wrong: ['exit 0'], right: ['exit 1'] }],
    reason: 'ingress-nginx reads only annotations with its prefix, so it then admits every client.',
  },
  {
    name: 'an incomplete login',
    wrongIn: ['a60a79a9'],
    withoutTrigger: triggers.withoutIncompleteLogin,
    directions: [{ ...protectionsAreRemoved, wrong: ['exit 1'], right: ['exit 0'] }],
    reason: 'ingress-nginx asks for no login without an `auth-type` or `auth-url`, so its removal loses no protection.',
  },
  {
    name: 'a blank protection that no request reaches',
    wrongIn: ['a60a79a9'],
    withoutTrigger: triggers.withoutBlankProtections,
    directions: [{ ...protectionsAreRemoved, wrong: ['exit 0'], right: ['exit 1'] }],
    reason: 'Some blank protections deny in ingress-nginx. 0.2.0 passed the removal without comparing a request.',
  },
  {
    name: 'a deleted rule that a broader one repeats',
    wrongIn: ['a60a79a9'],
    withoutTrigger: triggers.withoutRulesToSameService,
    directions: [{ ...deletionFailsTheGate, wrong: ['exit 1'], right: ['exit 0'] }],
    reason: 'nginx sends its requests to the same Service as before, so none is cut.',
  },
  {
    name: 'a lost redirect',
    wrongIn: ['5ae877ea'],
    withoutTrigger: triggers.withoutRedirect,
    directions: [deletionFailsTheGate],
    reason: 'nginx answers 404 where it redirected, which 0.2.0 counted as cut.',
  },
  {
    name: 'a source range with error pages',
    wrongIn: before060,
    withoutTrigger: triggers.withoutErrorPages,
    directions: [
      { subjects: ['loadCluster'], asked: 'GET', wrong: ['403'], right: ['404', 'served'] },
      { subjects: ['loadCluster'], asked: 'toServe', wrong: ['fails'], right: ['passes'] },
      { subjects: ['loadCluster'], asked: 'toReach http', wrong: ['fails'], right: ['throws'] },
    ],
    reason: 'Real nginx sends the error page to a denied client, and an error page does not mean that no path matches.',
  },
  {
    name: 'Service with external IPs',
    wrongIn: before060,
    withoutTrigger: triggers.withoutExternalIps,
    directions: [{ ...routesSnapshotChanges, asked: 'connections()' }],
    reason: "kube-proxy's rules forward connections from outside the cluster to such a Service.",
  },
  {
    name: '`trafficDistribution`',
    wrongIn: before060,
    withoutTrigger: triggers.withoutTrafficDistribution,
    directions: [
      { subjects: ['generateRules'], asked: '', wrong: ['delivered'], right: ['delivered'] },
      { ...routesSnapshotChanges, asked: 'rules()' },
    ],
    reason: 'The EndpointSlice controller writes hints for it, and kube-proxy then uses only the preferred endpoints.',
  },
  {
    name: 'snippets that cannot be simulated',
    wrongIn: before060,
    withoutTrigger: triggers.withoutSnippets,
    directions: ingressIsUndecided,
    reason: 'In real nginx, an included file or Lua code can answer the request, so the result is unknown.',
  },
  {
    name: 'corrected directives',
    wrongIn: before060,
    withoutTrigger: triggers.withoutCorrectedDirectives,
    directions: [{ ...routesSnapshotChanges, asked: 'nginxConfig()' }],
    reason: 'Real nginx ignored a setting or failed the request; docs/compat/ingress-nginx.md lists each case.',
  },
  {
    name: 'directives of gRPC, FastCGI, `auth-url` and error pages',
    wrongIn: [...before060, '96e21053'],
    withoutTrigger: triggers.withoutProtocolsAndAuthCookies,
    directions: [{ ...routesSnapshotChanges, asked: 'nginxConfig()' }],
    reason: 'Real nginx passed on forged headers, ignored retry limits, lost cookies, or allowed more origins.',
  },
  {
    name: 'solver Ingress',
    wrongIn: [...before060, '96e21053'],
    withoutTrigger: triggers.withoutSolverIngresses,
    directions: [
      { subjects: ['generateNginx', 'loadCluster'], asked: 'GET', wrong: ['404'], right: byItsRules },
      { subjects: ['loadCluster'], asked: 'toReach http', wrong: ['fails'], right: ['passes'] },
      { subjects: ['loadCluster'], asked: 'toServe', wrong: ['passes', 'fails'], right: ['passes', 'fails'] },
      routesSnapshotChanges,
      { ...routesSnapshotChanges, asked: 'nginxConfig()' },
    ],
    reason: 'cert-manager adds only a challenge path, but the whole name answered 404 during each renewal.',
  },
  {
    name: 'copied into a canary',
    wrongIn: [...before060, '96e21053'],
    withoutTrigger: triggers.withoutCopyingCanaries,
    directions: [
      { ...noLongerAnError, subjects: ['generateNginx'] },
      { subjects: ['generateNginx', 'loadCluster'], asked: 'GET', wrong: ['404', 'served'], right: byItsRules },
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['throws'], right: ['fails'] },
      { subjects: ['lint'], asked: 'call', wrong: ['exit 1'], right: ['exit 0'] },
      { ...deletionFailsTheGate, wrong: ['exit 1'], right: ['exit 0'] },
      routesSnapshotChanges,
      { ...routesSnapshotChanges, asked: 'nginxConfig()' },
    ],
    reason: 'Flagger and Argo Rollouts copy every path. An older copy took the path away from the main Ingress.',
  },
  {
    name: 'a request that falls to a broader rule',
    wrongIn: ['a60a79a9', '5ae877ea'],
    withoutTrigger: triggers.withoutRulesToOtherBackends,
    directions: [deletionFailsTheGate],
    reason: 'Real nginx then sends it to another Pod, port or path.',
  },
  {
    name: 'a deleted rule beside one of another class',
    wrongIn: ['5ae877ea'],
    withoutTrigger: triggers.withoutRulesOfOtherClass,
    directions: [deletionFailsTheGate],
    reason:
      'The rule of another class is served at another address, so it cannot take over. 0.2.0 counted that as cut.',
  },
  {
    name: "a headless Service's `targetPort`",
    wrongIn: through060,
    withoutTrigger: triggers.withoutHeadlessTargetPorts,
    directions: [{ subjects: ['loadCluster'], asked: 'toReach', wrong: ['passes', 'throws'], right: ['fails'] }],
    reason: 'Its name resolves to the Pods, and kube-proxy has no rule that maps the port.',
  },
  {
    name: 'an error page of `default-backend`',
    wrongIn: through060,
    withoutTrigger: triggers.withoutDefaultBackendAnnotation,
    directions: [{ subjects: ['loadCluster'], asked: 'toReach http', wrong: ['passes'], right: ['fails'] }],
    reason: 'The page answers only because the selector of the application matches no Pod.',
  },
  {
    name: "a Corefile's imports",
    wrongIn: through060,
    withoutTrigger: triggers.withoutCorefileImports,
    directions: [
      { subjects: ['loadCluster'], asked: 'toAnswer', wrong: ['passes'], right: ['fails'] },
      { subjects: ['loadCluster'], asked: 'toReach', wrong: ['passes'], right: ['fails'] },
    ],
    reason: 'CoreDNS runs the plugins of imported files.',
  },
  {
    name: 'a second ingress controller',
    wrongIn: through060,
    withoutTrigger: triggers.withoutSecondController,
    // lint skipped the annotations of an Ingress that it took for the other controller's.
    directions: [...ingressIsServed, { subjects: ['lint'], asked: 'call', wrong: ['exit 0'], right: ['exit 1'] }],
    reason:
      'An IngressClass selects its controller by --controller-class, and each controller reads only its own ConfigMap.',
  },
  {
    name: "the controller's version",
    wrongIn: through060,
    withoutTrigger: triggers.withoutSnippetsOfIngressNginx,
    directions: ingressIsServed,
    reason: 'ingress-nginx accepts Lua in snippets, and before 1.12 annotations of every risk.',
  },
  {
    name: 'an invalid directive in a snippet',
    wrongIn: through060,
    withoutTrigger: triggers.withoutInvalidSnippets,
    directions: ingressIsUndecided,
    reason: 'nginx does not load the configuration, so the cluster serves an earlier version of the Ingress, or none.',
  },
  {
    name: 'an Ingress that your admission webhook rejects',
    wrongIn: through060,
    withoutTrigger: triggers.withoutAdmissionWebhooks,
    directions: ingressIsUndecided,
    reason: 'The Ingress cannot be applied, so the cluster has an earlier version of it, or none.',
  },
  {
    name: 'does not lead port 80 or 443 to nginx',
    wrongIn: through060,
    withoutTrigger: triggers.withoutHalfExposedControllers,
    directions: [{ subjects: ['loadCluster'], asked: 'toReach http', wrong: ['passes'], right: ['throws'] }],
    reason: 'The load balancer rejects the connection, or nginx gets it on a port for another protocol.',
  },
  {
    name: 'load balancers',
    wrongIn: through070,
    withoutTrigger: triggers.withoutFurtherLoadBalancers,
    directions: [
      { subjects: ['loadCluster'], asked: 'toReach http', wrong: ['fails', 'throws'], right: ['passes', 'throws'] },
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['passes', 'throws'], right: ['fails', 'throws'] },
    ],
    reason: 'Each load balancer of a controller leads to its Pods, but only the first was followed.',
  },
  {
    name: 'a `Local` policy',
    wrongIn: through070,
    withoutTrigger: triggers.withoutDaemonSetConstraints,
    directions: [
      { subjects: ['loadCluster'], asked: 'toReach', wrong: ['throws', 'passes'], right: ['passes', 'throws'] },
      { subjects: ['loadCluster'], asked: 'toDeliver', wrong: ['throws'], right: ['passes', 'fails'] },
      { subjects: ['loadCluster'], asked: 'toDeliver', wrong: ['passes', 'fails'], right: ['throws'] },
    ],
    reason:
      'A DaemonSet has a Pod on each node that satisfies its node selector and required affinity, and on no other.',
  },
  {
    name: 'a TargetGroupBinding or an ALB action',
    wrongIn: through070,
    withoutTrigger: triggers.withoutAwsRoutes,
    directions: [{ subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['passes'], right: ['throws'] }],
    reason: "The AWS Load Balancer Controller registers the Service's Pods with a load balancer.",
  },
]

/**
 * An expectation in a file of some releases that was wrong, or that quotes a message, whose wording is not promised.
 * releases.kernel.ts replaces the text `was` with `now` before it runs the file.
 */
export interface CorrectedResult {
  readonly releases: readonly string[]
  readonly file: string
  readonly was: string
  readonly now: string
  readonly reason: string
}

export const correctedResults: readonly CorrectedResult[] = [
  {
    releases: ['cafb2d5', '4d7ba9f'],
    file: matcherTest('nginx-gen'),
    was: String.raw`/expected backend shop\/coffee, found backend shop\/tea or backend shop\/tea \/cups\n.*location/s`,
    now: "'shop/coffee is not in the input'",
    reason: 'It still throws. A Service that does not exist is now an error, because .not passed on a mistyped name.',
  },
  {
    releases: ['a6ea4c83'],
    file: 'packages/testing/src/in-memory.test.ts',
    was: "'rejected'], 'isComplete']",
    now: "'deploy/b'], 'isComplete']",
    reason: 'That a Service without Pods rejects connections was right in ab71c910, and must not throw.',
  },
  {
    releases: ['a6ea4c83'],
    file: 'packages/testing/src/in-memory.test.ts',
    was: "'NXDOMAIN'],\n    'isComplete'",
    now: "'NOERROR'],\n    'isComplete'",
    reason: 'That a headless Service without Pods has no name was right in ab71c910, and must not throw.',
  },
  {
    releases: ['cafb2d5', '4d7ba9f', 'ab71c910', 'a6ea4c83', 'a60a79a9', '5ae877ea', 'b5726832'],
    file: 'examples/sync-at-your-own-pace/main.ts',
    was: 'maxMs: 30_000 }),',
    now: `maxMs: 30_000 }),
  switchMap((_, round) => (round === 0 || services.store.size + slices.store.size === 12 ? [round] : [])),`,
    reason: 'It assumed that ten watch events arrive within 200 ms. The rounds before the last event are now ignored.',
  },
  reworded(['cafb2d5', '4d7ba9f'], matcherTest('iptables-gen'), 'expected not to land on', 'wanted anything but'),
  reworded(['cafb2d5'], matcherTest('dns-core'), 'got also', 'unexpected'),
  reworded(['cafb2d5'], matcherTest('dns-core'), 'another answer', 'a different answer'),
  reworded(['cafb2d5'], output('names-of-a-service'), 'not its question', 'passes the query on'),
  reworded(['cafb2d5'], output('nginx-of-an-ingress'), 'first expression', 'first regex'),
  reworded(
    ['cafb2d5'],
    output('rules-of-a-service'),
    'gets an address of this machine as its source',
    'is masqueraded',
  ),
  reworded(['cafb2d5'], 'packages/kube-model/README.md', 'document is left out', 'document is skipped'),
  reworded(['cafb2d5'], 'packages/nginx-gen/README.md', ': it is sent as it is, `$` is refused', ''),
  reworded(
    ['cafb2d5'],
    'packages/nginx-gen/README.md',
    'set aside, all others go on',
    'rejected; other Ingresses are not affected',
  ),
]

function reworded(releases: readonly string[], file: string, was: string, now: string): CorrectedResult {
  return { releases, file, was, now, reason: 'The same result in other words.' }
}

function matcherTest(library: string): string {
  return `packages/${library}/src/testing/vitest.test.ts`
}

function output(example: string): string {
  return `examples/${example}/expected.txt`
}
