// The Service checks of `kubewire up`, which runs a demo cluster on one machine. They send real TCP connections and UDP
// datagrams through the rules that kube-proxy-ts (this project's kube-proxy) installed.
//
// `programCheck` takes a title, a network namespace, a command, its expected output, and options. The namespace is that
// of a Pod (`client`) or of an external client (`outside`, at 192.0.2.99). A check with `isInTour` also appears among
// the commands to try that `kubewire up` prints.
//
// The addresses are those of the Services and Pods in examples/shop. The Pods are mocks that reply `NAME at ADDRESS got
// METHOD PATH … from CLIENT`, and `reduceToReplyAddresses` reduces replies to their distinct addresses. curl's exit
// code 7 means a refused connection, and 28 a timeout.

import { demoNetwork } from '../plan.ts'
import { type DemoCheck, programCheck, reduceToReplyAddresses, replyAddressesOf } from './check.ts'

// A curl range for forty requests. They miss one of three endpoints only about once in four million runs.
const fortyRequests = '[1-40]'

function curl(url: string, ...extraArgs: readonly string[]): readonly [string, ...string[]] {
  return ['curl', '-sS', '-g', '--max-time', '10', '-H', 'Connection: close', ...extraArgs, url]
}

// Like `curl`, but sends forty requests, each on a new connection. It omits `-g`, which makes curl take brackets
// literally: IPv6 addresses need that, but it would disable the range.
function curlMany(url: string): readonly [string, ...string[]] {
  return ['curl', '-sS', '--max-time', '10', '-H', 'Connection: close', url + fortyRequests]
}

const nodeAddress = '192.0.2.11'

/** The cluster IPs of the Services that are checked. */
const clusterIps = {
  tea: '10.96.10.1',
  orders: '10.96.10.4',
  withSessionAffinity: '10.96.10.5',
  events: '10.96.10.6',
  withoutEndpoints: '10.96.10.7',
} as const

export const proxyChecks: readonly DemoCheck[] = [
  programCheck(
    'the API server answers at its Service address',
    'client',
    ['curl', '-sk', '--max-time', '10', 'https://10.96.0.1/healthz'],
    'ok',
  ),
  programCheck(
    'a cluster IP reaches every ready endpoint',
    'client',
    curlMany(`http://${clusterIps.tea}/`),
    '10.244.1.11:8080\n10.244.1.12:8080\n10.244.2.11:8080',
    { ...reduceToReplyAddresses, isInTour: true },
  ),
  programCheck(
    'a pod finds a Service by its short name',
    'client',
    curl('http://tea/hello'),
    /^tea at .* got GET \/hello/,
    {
      isInTour: true,
    },
  ),
  programCheck(
    'unready and terminating endpoints get no traffic',
    'client',
    curlMany(`http://${clusterIps.orders}/`),
    '10.244.1.31:8080',
    reduceToReplyAddresses,
  ),
  {
    name: 'datagrams reach every endpoint of a UDP Service',
    expected: '10.244.1.51:5005\n10.244.1.52:5005',
    describeAction: () => `[client] 24 datagrams to ${clusterIps.events} port 5005`,
    // `runKubewire` runs this CLI, whose hidden command `__udp-ask ADDRESS PORT COUNT` sends datagrams and prints the
    // replies.
    perform: async (context) =>
      replyAddressesOf((await context.runKubewire('client', ['__udp-ask', clusterIps.events, '5005', '24'])).stdout),
  },
  programCheck(
    'TCP and UDP on one port number are separate Service ports',
    'client',
    curl(`http://${clusterIps.events}:5005/`),
    /^events at 10\.244\.1\.5[12]:5005 got GET/,
  ),
  programCheck(
    'a Service without endpoints refuses connections',
    'client',
    curl(`http://${clusterIps.withoutEndpoints}/`, '-o', '/dev/null', '-w', 'exit %{exitcode} in %{time_total} s'),
    /^exit 7 in 0\./,
  ),
  programCheck(
    'sessionAffinity keeps a client on one endpoint',
    'client',
    curlMany(`http://${clusterIps.withSessionAffinity}/`),
    /^10\.244\.[12]\.4[12]:8080$/,
    reduceToReplyAddresses,
  ),
  programCheck(
    'an IPv6 cluster IP reaches an IPv6 endpoint',
    'client',
    curl('http://[fd00:10:96::1003]/'),
    /^coffee at \[fd00:10:244:[12]::21\]:8080 /,
    { needsIpv6: true },
  ),
  programCheck(
    'a node port reaches every endpoint from outside',
    'outside',
    curlMany(`http://${nodeAddress}:30081/`),
    '10.244.1.21:8080\n10.244.2.21:8080',
    { ...reduceToReplyAddresses, isInTour: true },
  ),
  programCheck(
    'a node port masquerades the client IP',
    'outside',
    curl(`http://${nodeAddress}:30081/`),
    // 10.244.255.1 is the node's address on its link to the Pods.
    /^coffee at .* from 10\.244\.255\.1$/,
  ),
  programCheck(
    'a node port on IPv6',
    'outside',
    curl('http://[2001:db8::11]:30081/'),
    /^coffee at \[fd00:10:244:[12]::21\]:8080 /,
    { needsIpv6: true },
  ),
  programCheck(
    'externalTrafficPolicy Local uses only local endpoints',
    'outside',
    curlMany('http://203.0.113.20/'),
    '10.244.1.61:8080',
    reduceToReplyAddresses,
  ),
  programCheck(
    'externalTrafficPolicy Local preserves the client IP',
    'outside',
    curl('http://203.0.113.20/'),
    /^kiosk at 10\.244\.1\.61:8080 .* from 192\.0\.2\.99$/,
  ),
  programCheck(
    'the health check node port counts local endpoints',
    'outside',
    curl(`http://${nodeAddress}:31082/`),
    /"localEndpoints":\s*1/,
    { reduceOutput: (output) => output.replaceAll(/\s+/g, ' ') },
  ),
  programCheck(
    'loadBalancerSourceRanges allows a listed client',
    'outside',
    // The external client's second address is in the allowed range.
    curl('http://203.0.113.21/', '--interface', demoNetwork.externalClientSecondIp),
    /^partner at 10\.244\.1\.71:8080 /,
  ),
  programCheck(
    'loadBalancerSourceRanges drops other clients',
    'outside',
    curl('http://203.0.113.21/', '--connect-timeout', '1', '-o', '/dev/null', '-w', 'exit %{exitcode}'),
    'exit 28',
  ),
  programCheck(
    'an external IP reaches its Service',
    'outside',
    curl('http://203.0.113.30:8000/'),
    /^legacy at 10\.244\.1\.81:8080 /,
  ),
]
