import type { Log } from '@kubewire/daemon-kit'
import { createLog, parseFlags } from '@kubewire/daemon-kit'
import type { Cluster, ClusterRequest } from '@kubewire/informer'
import { errorOfStatus } from '@kubewire/informer/internal'
import type { IngressFlags } from '@kubewire/nginx-gen/internal'
import { ingressFlags } from '@kubewire/nginx-gen/internal'
import { describe, expect, it } from 'vitest'
import { checkCluster, checkPorts, ownPod } from './start-checks.ts'

function flagsOf(...argv: readonly string[]): IngressFlags {
  return parseFlags(ingressFlags, argv, { dialect: 'pflag' }).values
}

const silent: Log = createLog({ format: 'json', write: () => {} })

/**
 * Creates a fake cluster from GET responses by path. A missing path gives 404, and an Error simulates a failed
 * connection.
 */
function clusterOf(answers: { readonly [path: string]: unknown }): Cluster {
  return {
    request: ({ path }: ClusterRequest) => {
      const answer = answers[path]
      if (answer instanceof Error) return Promise.reject(answer)
      if (answer !== undefined) return Promise.resolve(answer)
      return Promise.reject(
        errorOfStatus({ kind: 'Status', code: 404, message: 'not found' } as never, 'request', path),
      )
    },
  } as unknown as Cluster
}

const found = { '/version': {}, '/api/v1/namespaces/shop/services/tea': {}, '/api/v1/namespaces/shop': {} }

describe('checkPorts', () => {
  it.each([
    { name: 'returns no error if all ports are free', taken: [], argv: [], errors: [] },
    {
      name: 'names the flag of a port that is in use',
      taken: [8443],
      argv: ['--https-port=8443'],
      errors: ['port 8443 is already in use, check the flag --https-port'],
    },
    { name: 'ignores the passthrough port without --enable-ssl-passthrough', taken: [442], argv: [], errors: [] },
    {
      name: 'checks the passthrough port with --enable-ssl-passthrough',
      taken: [442],
      argv: ['--enable-ssl-passthrough'],
      errors: ['port 442 is already in use, check the flag --ssl-passthrough-proxy-port'],
    },
  ])('$name', async ({ taken, argv, errors }) => {
    const probe = (port: number): Promise<string | undefined> =>
      Promise.resolve((taken as readonly number[]).includes(port) ? 'EADDRINUSE' : undefined)
    expect(await checkPorts(flagsOf(...argv), probe)).toEqual(errors)
  })

  it('detects a port that a real socket is listening on', async () => {
    const { createServer } = await import('node:net')
    const server = createServer().listen(0)
    const address = server.address()
    const port = typeof address === 'object' && address !== null ? address.port : 0
    const errors = await checkPorts(flagsOf(`--stream-port=${port}`))
    server.close()
    expect(errors.filter((error) => error.includes('--stream-port'))).toHaveLength(1)
  })
})

describe('the startup requirements', () => {
  it.each([
    {
      name: 'ownPod returns the Pod if POD_NAME and POD_NAMESPACE are set',
      env: { POD_NAME: 'a', POD_NAMESPACE: 'b' },
      pod: { name: 'a', namespace: 'b' },
    },
    { name: 'ownPod returns undefined without POD_NAME', env: { POD_NAMESPACE: 'b' }, pod: undefined },
    {
      name: 'ownPod returns undefined if POD_NAMESPACE is empty',
      env: { POD_NAME: 'a', POD_NAMESPACE: '' },
      pod: undefined,
    },
  ])('$name', ({ env, pod }) => {
    expect(ownPod(env)).toEqual(pod)
  })

  it.each([
    ['1', '18+', 'expected Kubernetes 1.19 or newer, the API server is 1.18+'],
    ['1', '19', undefined],
    ['2', '0', undefined],
  ])('checkCluster requires Kubernetes 1.19 or newer, given version %s.%s', async (major, minor, error) => {
    const outcome = checkCluster(clusterOf({ '/version': { major, minor } }), flagsOf(), silent)
    await (error === undefined ? expect(outcome).resolves.toBeUndefined() : expect(outcome).rejects.toThrow(error))
  })
})

describe('checkCluster', () => {
  it.each([
    { name: 'accepts a default backend that exists', argv: ['--default-backend-service=shop/tea'], error: undefined },
    {
      name: 'rejects a default backend that does not exist',
      argv: ['--default-backend-service=shop/milk'],
      error: 'Service shop/milk of --default-backend-service does not exist',
    },
    {
      name: 'rejects a published Service that does not exist',
      argv: ['--publish-service=shop/milk'],
      error: 'Service shop/milk of --publish-service does not exist',
    },
    {
      name: 'rejects a Service name without a namespace',
      argv: ['--publish-service=milk'],
      error: 'expected namespace/name in --publish-service, got milk',
    },
    { name: 'accepts a watched namespace that exists', argv: ['--watch-namespace=shop'], error: undefined },
    {
      name: 'rejects a watched namespace that does not exist',
      argv: ['--watch-namespace=lab'],
      error: 'Namespace lab of --watch-namespace does not exist',
    },
  ])('$name', async ({ argv, error }) => {
    const outcome = checkCluster(clusterOf(found), flagsOf(...argv), silent)
    await (error === undefined ? expect(outcome).resolves.toBeUndefined() : expect(outcome).rejects.toThrow(error))
  })

  it('tries an unreachable API server ten times, with delays that grow by a factor of 1.5', async () => {
    const waits: number[] = []
    const clock = { nowMs: () => 0, sleep: async (ms: number) => void waits.push(Math.round(ms)) }
    const cluster = clusterOf({ '/version': new Error('connection refused') })
    const outcome = checkCluster(cluster, flagsOf(), silent, { clock: clock as never, random: () => 0.5 })
    await expect(outcome).rejects.toThrow('the API server is unreachable: connection refused')
    expect(waits.slice(0, 3)).toEqual([1000, 1500, 2250])
    expect(waits).toHaveLength(9)
  })
})

it('checkCluster reports a Service whose request times out as unreadable, not as missing', async () => {
  const cluster = clusterOf({ ...found, '/api/v1/namespaces/shop/services/tea': new Error('timeout') })
  await expect(checkCluster(cluster, flagsOf('--publish-service=shop/tea'), silent)).rejects.toThrow(
    'cannot be read: timeout',
  )
})
