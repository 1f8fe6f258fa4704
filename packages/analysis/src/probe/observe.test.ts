// What a probe may and may not do on a production cluster.
import { describe, expect, it } from 'vitest'
import { httpResponseOutput, pod, probeFakeCluster, scripts } from '../fixtures/fake-probe-cluster.ts'
import { ingress, object, service } from '../fixtures/objects.ts'
import { printCommand } from './commands.ts'
import { printProbeScript } from './print-probe-script.ts'
import { createProbeSession } from './session.ts'

const noShell = 'exec: "sh": executable file not found in $PATH'
const print = (command) => printCommand({ scripts }, command)
const linesOf = async (world) => (await probeFakeCluster(world)).commands.map(print)
const redirect = (location) => httpResponseOutput(302, `Location: ${location}`)

it('takes one exec in the client and one in each backend if all is well', async () => {
  expect(await linesOf({ kubectlFlags: ['--context=prod'], objects: [pod('other', '10.244.2.1')] })).toEqual([
    `kubectl --context=prod --namespace=default exec pod/client --container=main -- sh -c "$sh_script" kubewire-probe GET 'User-Agent: kubewire-probe' http api 80 api / api resolve api 80 api / api tcp 10.96.0.80 80 api / api http 10.244.1.1 8080 api / api`,
    "kubectl --context=prod --namespace=default exec pod/api-1 --container=main -- grep -sH -e local_address -e ':0000 0[A7] ' /proc/net/tcp /proc/net/tcp6 /proc/net/udp /proc/net/udp6",
  ])
})

it('probes at most 3 clients and 8 endpoints, and says so', async () => {
  const owner = { ownerReferences: [{ kind: 'DaemonSet', name: 'agent' }] }
  const objects = [1, 2, 3, 4, 5]
    .map((n) => pod(`agent-${n}`, `10.244.3.${n}`, { nodeName: `node-${n}` }))
    .map((one) => ({ ...one, metadata: { ...one.metadata, ...owner } }))
  const { commands, probed } = await probeFakeCluster({
    from: 'ds/agent',
    objects,
    replicas: 40,
    outputs: { ' https? ': httpResponseOutput(400) },
  })
  expect(
    new Set(commands.flatMap(({ kubectlArgs }) => kubectlArgs.filter((word) => word.startsWith('pod/')))).size,
  ).toBe(3 + 8)
  expect(commands.length).toBeLessThanOrEqual(3 + 8 * 4)
  expect(probed.probe.gaps).toEqual(['only 3 of 5 client Pods are probed', 'only 8 of 40 endpoints are probed'])
})

it.each([
  ['a Pod that is not ready', { objects: [pod('api-1', '10.244.1.1', {}, false)] }, /10\.244\.1\.1|port-forward/],
  ['a cluster IP from this machine', { from: '', to: 'svc/api:80' }, /10\.96\.0\.80/],
  ['the destination in place of another client', { from: '10.0.0.7', to: 'http://10.96.0.80' }, /^node/],
  ['another host that a redirect names', { outputs: { 'http api ': redirect('http://other.test/') } }, /other\.test/],
  ['another port that a redirect names', { outputs: { 'http api ': redirect('http://api:9000/') } }, /9000/],
  ['port 443 of a node', { to: 'http://api:30080', outputs: { 'http api ': redirect('https://api/') } }, /https/],
])('does not connect to %s', async (_, world, pattern) => {
  expect((await linesOf(world)).filter((line) => pattern.test(line))).toEqual([])
})

describe('the headers of -H', () => {
  const headers = ['Authorization: Bearer example']
  /** Returns how each request to the destination carries the headers. */
  const requestsOf = ({ commands }) =>
    commands.map(print).flatMap((line) => {
      const kind = / (\S*https?) shop\.test /.exec(line)?.[1]
      return kind === undefined ? [] : `${kind} ${line.includes('Bearer') ? 'with' : 'without'}`
    })
  const downgrade = { 'https shop.test .* /$': redirect('http://shop.test/a') }

  it.each([
    ['follow a redirect within HTTP', 'http', { ' /$': redirect('/a') }, {}, ['http with', 'http with']],
    [
      'need a verified server after a redirect to HTTPS',
      'http',
      { ' http shop': redirect('https://shop.test/') },
      {},
      ['http with', 'verified-https with'],
    ],
    [
      'are dropped for good by a redirect from HTTPS to HTTP',
      'https',
      { ...downgrade, ' /a$': redirect('https://shop.test/b') },
      {},
      ['verified-https with', 'http without', 'https without'],
    ],
    ['are dropped by it with --insecure too', 'https', downgrade, { isInsecure: true }, ['https with', 'http without']],
  ])('%s', async (_, scheme, outputs, options, expected) => {
    const result = await probeFakeCluster({ from: '', to: `${scheme}://shop.test/`, headers, outputs, ...options })
    expect(requestsOf(result)).toEqual(expected)
  })

  it.each([
    [403, 'unknown'],
    [500, 'unknown'],
    [502, 'fails'],
    [200, 'reaches'],
  ])('if they were dropped, status %i gives the verdict %s', async (status, verdict) => {
    const outputs = { 'https api ': redirect('http://api/a'), ' /a$': httpResponseOutput(status) }
    const objects = [service('api', { clusterIP: '10.96.0.80', ports: [{ port: 443, targetPort: 8080 }] })]
    const { probed } = await probeFakeCluster({ to: 'https://api/', headers, outputs, objects })
    expect(probed.verdict).toBe(verdict)
    expect(probed.probe.connections[1]).toContain('without the headers of -H')
  })

  const curlClosed = 'curl: (60) self-signed certificate\n* Connected to api\ncurl: (52) Empty reply from server\n'
  const nodeClosed = 'Connected\nTLS established {}\nverify error:num=0:DEPTH_ZERO_SELF_SIGNED_CERT\n'
  it.each([
    [headers, curlClosed, 'unknown'],
    [headers, nodeClosed, 'unknown'],
    [[], nodeClosed, 'fails'],
  ])('being %j, an unverified server that closes with %j gives the verdict %s', async (given, output, verdict) => {
    const objects = [service('api', { clusterIP: '10.96.0.80', ports: [{ port: 443, targetPort: 8080 }] })]
    const outputs = { 'https api ': output }
    const { probed } = await probeFakeCluster({ to: 'https://api/', headers: given, outputs, objects })
    expect(probed.verdict).toBe(verdict)
  })

  it('go to an endpoint whatever its certificate', async () => {
    const [exec] = await linesOf({ to: 'https://api:80', headers })
    expect(exec).toMatch(/Bearer.* verified-https api 80 .* https 10\.244\.1\.1 /s)
  })
})

it('follows four redirects at most', async () => {
  const outputs = Object.fromEntries(['', 1, 2, 3, 4, 5, 6].map((n) => [` /${n}$`, redirect(`/${Number(n) + 1}`)]))
  const { probed } = await probeFakeCluster({ outputs })
  expect(probed.probe.connections).toHaveLength(5)
  expect(probed.verdict).toBe('unknown')
})

it.each([
  { method: 'POST' },
  { method: 'delete' },
  { headers: ['@/etc/passwd: x'] },
  { headers: ['A: b\r\n\r\nPOST / HTTP/1.1'] },
  { headers: ['Content-Length: 5'] },
  { to: '-e:80' },
])('rejects %j', async (world) => {
  await expect(probeFakeCluster(world)).rejects.toMatchObject({ name: 'ArgumentError' })
})

it('keeps text from the cluster out of shell code, flags and the request line', async () => {
  const { commands } = await probeFakeCluster({
    objects: [pod('client', '10.244.0.9', { containers: [{ name: '--as=admin; id' }] })],
    outputs: { 'http api 80 api /$': redirect('/$(id)\u00e9') },
  })
  const { kubectlArgs } = commands.at(-1)
  expect(kubectlArgs.slice(0, 8)).toEqual([
    '--namespace=default',
    'exec',
    'pod/client',
    '--container=--as=admin; id',
    '--',
    'sh',
    '-c',
    scripts.sh,
  ])
  expect(print({ kubectlArgs })).toMatch(/ '--container=--as=admin; id' .* '\/\$\(id\)%C3%A9' api$/)
})

it.each([
  [{ to: 'http://api/a b\tX: y' }, ' api /a%20b%09X:%20y api'],
  [{ headers: ['Host: user@other.test'] }, ' invalid / invalid'],
])('sends one well-formed request for %j', async (world, end) => {
  expect((await linesOf(world))[0].slice(-end.length)).toBe(end)
})

it.each([
  [
    {
      errors: {
        exec: 'Error from server (Forbidden): pods "a" is forbidden: User "u" cannot create resource "pods/exec"',
      },
    },
    'it needs permission to create pods/exec in namespace default',
  ],
  [{ errors: { 'exec|forward': 'no-kubectl' } }, 'kubectl is not on PATH'],
  [{ errors: { 'exec|forward': 'deadline' } }, 'time ran out before every check had ended'],
  [
    { errors: { 'exec pod/client': noShell } },
    'Pod default/client has no shell; --probe-image IMAGE adds an ephemeral container',
  ],
  [
    { outputs: { client: 'no tool' } },
    'Pod default/client has no curl, bash or nc; --probe-image IMAGE adds an ephemeral container',
  ],
  [
    { outputs: { client: 'Segmentation fault' } },
    'the output of a program in Pod default/client was not understood; --dry-run prints the command',
  ],
])('with %j, the verdict is unknown and nothing is changed', async (world, gap) => {
  const { probed, commands } = await probeFakeCluster(world)
  expect(probed.verdict).toBe('unknown')
  expect(probed.probe).toMatchObject({ predicted: 'reaches', basis: 'predicted', gaps: [gap], changes: [] })
  expect(commands.filter(({ kubectlArgs }) => kubectlArgs.includes('debug'))).toEqual([])
})

it('does not blame a Pod for a runtime that cannot forward ports', async () => {
  const { plan } = await probeFakeCluster({})
  const [{ pod, check }] = plan.clientPaths[0].backends
  const session = createProbeSession(plan, async () => ({
    stdout: 'Connected\n',
    stderr: 'error forwarding port 8080: socat not found',
  }))
  expect(await session.checkViaPortForward(pod, check)).toBeUndefined()
  expect([...session.gaps]).toEqual([expect.stringContaining('socat not found')])
})

describe('with an image', () => {
  const distroless = { image: 'busybox', errors: { 'container=main': noShell } }
  const added = async (world) => (await linesOf(world)).filter((line) => line.includes(' debug '))

  it('adds no container to a Pod that has a shell', async () => {
    expect(await added({ image: 'busybox' })).toEqual([])
  })

  it('adds one to the client, and says that it stays', async () => {
    const { probed } = await probeFakeCluster(distroless)
    expect(probed.probe).toMatchObject({
      basis: 'observed',
      changes: [expect.stringMatching(/default\/client.*stays in the spec/)],
    })
  })

  it('adds at most two', async () => {
    expect(await added({ ...distroless, replicas: 5, outputs: { ' http ': 'Connection refused' } })).toHaveLength(2)
  })

  it("takes a free name and the namespace's security level", async () => {
    const objects = [
      pod('client', '10.244.0.9', { ephemeralContainers: [{ name: 'kubewire-probe-1' }] }),
      object('v1 Namespace', 'default', undefined, { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } }),
    ]
    expect(await added({ ...distroless, objects })).toEqual([
      'kubectl --namespace=default debug pod/client --image=busybox --container=kubewire-probe-2 --profile=restricted -- sleep 60',
    ])
  })
})

it.each([
  { outputs: { ' https? ': httpResponseOutput(400) } },
  { to: 'api:80', errors: { exec: noShell }, image: 'busybox' },
  { from: '', to: 'http://shop.test', objects: [ingress('shop', ['/ Prefix api'])] },
])('the dry run has every command that %j runs', async (world) => {
  const { plan, commands } = await probeFakeCluster(world)
  const printed = printProbeScript(plan).replaceAll(/^# /gm, '').split('\n')
  const run = commands.map((command) => print(command).replace(/(exec \S+ --container=)\S+/, '$1main'))
  expect(printed).toEqual(expect.arrayContaining(run))
})
