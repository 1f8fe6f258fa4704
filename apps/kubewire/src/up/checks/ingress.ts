// The HTTP checks that `kubewire up` runs against its demo cluster, whose objects are in examples/shop. An external
// client, in the network namespace `outside`, sends requests to the ingress controller's load balancer address.
//
// The Pods are mocks that reply `NAME at ADDRESS got METHOD PATH host HOST …`. The arguments of `programCheck` are the
// check's name, the network namespace, the command, the expected output, and options. With the options
// `reduceToReplyAddresses`, only the addresses in the replies are compared.

import type { Ingress } from '@kubewire/kube-model'
import type { DemoContext } from '../context.ts'
import { demoNetwork } from '../plan.ts'
import { type DemoCheck, pollWithElapsedTime, programCheck, reduceToReplyAddresses } from './check.ts'

/**
 * Returns a curl command for `url` that connects to the ingress controller's load balancer address. The URL may contain
 * a curl range such as `[1-30]`.
 */
export function curlViaIngress(url: string, ...extraArgs: readonly string[]): readonly [string, ...string[]] {
  const { hostname, protocol } = new URL(url.replaceAll(/\[1-[0-9]+\]/g, ''))
  const resolve = `${hostname}:${protocol === 'https:' ? 443 : 80}:${demoNetwork.ingressLoadBalancerIp}`
  return ['curl', '-sS', '--max-time', '10', '--resolve', resolve, ...extraArgs, url]
}

/** Returns the path of the file with the demo's self-signed certificates. */
function certificatePath(context: DemoContext): string {
  return `${context.layout.stateDirectory}/demo.crt`
}

// Prints the status and the redirect URL. `-k` skips certificate verification, which only the first check tests.
const statusAndLocationFlags = ['-k', '-o', '/dev/null', '-w', '%{http_code} %{redirect_url}'] as const

/**
 * The checks. One with `isInTour` is also printed as a command to try. One with `needsFullDemo` needs the network
 * namespaces and kube-proxy-ts, and so cannot run without root.
 */
export const ingressChecks: readonly DemoCheck[] = [
  {
    name: 'HTTPS is served with the certificate of the Secret',
    isInTour: true,
    expected: /^tea at 10\.244\.[12]\.1[12]:8080 got GET \/ host shop\.example\.org/,
    describeAction: (context) =>
      `[outside] ${curlViaIngress('https://shop.example.org/', '--cacert', certificatePath(context)).join(' ')}`,
    perform: async (context) => {
      const command = curlViaIngress('https://shop.example.org/', '--cacert', certificatePath(context))
      const { stdout, stderr } = await context.run('outside', command)
      return stdout.trim() || stderr.trim()
    },
  },
  programCheck(
    'HTTP is redirected to HTTPS',
    'outside',
    curlViaIngress('http://shop.example.org/cup', ...statusAndLocationFlags),
    /^308 https:\/\/shop\.example\.org(?::[0-9]+)?\/cup$/,
    { isInTour: true },
  ),
  programCheck(
    'the longest matching path wins',
    'outside',
    curlViaIngress('https://shop.example.org/coffee/black', '-k'),
    /^coffee at \S+ got GET \/coffee\/black /,
  ),
  programCheck(
    'a Prefix path matches whole segments only',
    'outside',
    curlViaIngress('https://shop.example.org/coffeehouse', '-k'),
    /^tea at \S+ got GET \/coffeehouse /,
  ),
  programCheck(
    'requests are spread over all endpoints',
    'outside',
    curlViaIngress('https://shop.example.org/[1-30]', '-k'),
    '10.244.1.11:8080\n10.244.1.12:8080\n10.244.2.11:8080',
    reduceToReplyAddresses,
  ),
  programCheck(
    'requests reach both IP families of a dual-stack Service',
    'outside',
    curlViaIngress('https://shop.example.org/coffee/[1-60]', '-k'),
    '10.244.1.21:8080\n10.244.2.21:8080\n[fd00:10:244:1::21]:8080\n[fd00:10:244:2::21]:8080',
    { ...reduceToReplyAddresses, needsFullDemo: true, needsIpv6: true },
  ),
  programCheck(
    'a path is rewritten',
    'outside',
    curlViaIngress('http://api.example.org/v1/orders/7?all=1'),
    /^orders at 10\.244\.1\.31:8080 got GET \/orders\/7\?all=1 host api\.example\.org/,
    { isInTour: true },
  ),
  programCheck(
    'the canary header value "always" selects the canary',
    'outside',
    curlViaIngress('https://shop.example.org/', '-k', '-H', 'X-Preview: always'),
    /^tea-next at 10\.244\.1\.19:8080 /,
    { isInTour: true },
  ),
  programCheck(
    'the canary header value "never" selects the main backend',
    'outside',
    curlViaIngress('https://shop.example.org/', '-k', '-H', 'X-Preview: never'),
    /^tea at /,
  ),
  programCheck(
    'a permanent redirect returns its target',
    'outside',
    curlViaIngress('http://old.example.org/', ...statusAndLocationFlags),
    '301 https://shop.example.org/',
  ),
  programCheck(
    'an HTTPRoute on the same address matches a query parameter',
    'outside',
    curlViaIngress('http://menu.example.org/?drink=coffee'),
    /^coffee at \S+ got GET \/\?drink=coffee /,
    { isInTour: true },
  ),
  programCheck(
    'an unknown host returns 404',
    'outside',
    curlViaIngress('http://nobody.example.org/', ...statusAndLocationFlags),
    '404',
  ),
  programCheck(
    'a host without a certificate gets the default certificate',
    'outside',
    curlViaIngress('https://nobody.example.org/', '-k', '-v', '-o', '/dev/null', '--stderr', '-'),
    'CN=Kubernetes Ingress Controller Fake Certificate',
    { reduceOutput: (output) => /subject:.*?(CN\s*=[^;\n]*)/.exec(output)?.[1]?.replace(/\s*=\s*/, '=') ?? output },
  ),
  {
    name: 'the Ingress status has the address of the controller',
    needsFullDemo: true,
    // `pollWithElapsedTime` appends the elapsed time, as in `203.0.113.10 after 120 ms`.
    expected: /^203\.0\.113\.10 after /,
    describeAction: () => 'GET ingress front: status.loadBalancer.ingress',
    perform: async (context) => {
      const path = '/apis/networking.k8s.io/v1/namespaces/shop/ingresses/front'
      const readAddresses = async (): Promise<string> => {
        const { status } = await context.cluster.request<Ingress>({ method: 'GET', path })
        return status?.loadBalancer?.ingress?.map(({ ip = '', hostname = '' }) => ip || hostname).join(' ') ?? ''
      }
      // Only the leader writes the status, so allow time for the controller to win the election.
      return pollWithElapsedTime(readAddresses, (output) => output !== '', 10_000)
    },
  },
]
