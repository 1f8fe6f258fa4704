// Chooses unprivileged ports for the demo cluster of `kubewire up` when it runs without root. The demo's checks are dig
// and curl commands that are written for network namespaces, so this file also rewrites them to use these ports.

import { createServer } from 'node:net'
import { runCommand } from '@kubewire/daemon-kit'
import { parseIp } from '@kubewire/kube-model'
import { createDnsClient } from '../compare/dns-client.ts'
import type { DemoContext } from './context.ts'
import { demoNetwork } from './plan.ts'
import { hasProgram } from './why-no-demo.ts'

/** The ports of one demo. */
export interface HighPorts {
  /** The DNS port. The health, ready and metrics endpoints use the three ports after it. */
  readonly dns: number
  readonly http: number
  readonly https: number
  readonly ingressHealth: number
  /** The `--default-server-port` of ingress-ts. */
  readonly ingressDefaultServer: number
  readonly ingressStatus: number
  /** The first of the `podPortCount` ports for mock Pods. */
  readonly firstPodPort: number
}

/** The number of ports that are reserved for mock Pods. */
export const podPortCount = 60

/** Finds 80 consecutive ports that are free for TCP, starting at 10053 and trying every 100th port from there. */
export async function findHighPorts(): Promise<HighPorts> {
  for (let base = 10_053; base < 20_000; base += 100) {
    const ports = Array.from({ length: 80 }, (_, i) => base + i)
    const areFree = await Promise.all(ports.map(isFree))
    if (!areFree.includes(false)) {
      return {
        dns: base,
        http: base + 4,
        https: base + 5,
        ingressHealth: base + 6,
        ingressDefaultServer: base + 7,
        ingressStatus: base + 8,
        firstPodPort: base + 20,
      }
    }
  }
  throw new Error('no range of 80 free ports between 10053 and 20000')
}

/** Adapts a `DemoContext` so that its commands run on the host, and reach DNS and the ingress controller at `ports`. */
export function highPortContext(context: DemoContext, ports: HighPorts, hasIngress: boolean): DemoContext {
  const queryDns: DemoContext['queryDns'] = (query, usesTcp) => {
    const client = createDnsClient({ ip: parseIp('127.0.0.1')!, port: ports.dns, usesTcp, queriesPerSecond: 100 })
    return client.sendQuery(query).finally(() => client.close())
  }
  return {
    ...context,
    // If dig is not installed, the checks use a built-in DNS client.
    ...(hasProgram('dig') ? {} : { queryDns }),
    dnsAddress: `127.0.0.1:${ports.dns}`,
    isFullDemo: false,
    hasIngress,
    // An action reads like `[client] dig …`. Its prefix names a network namespace, which does not exist without root.
    toPasteableCommand: (action) =>
      rewriteArgsForHighPorts(action.replace(/^\[\w+\] /, '').split(' '), ports).join(' '),
    run: (_namespace, [program, ...args]) =>
      runCommand(program, rewriteArgsForHighPorts(args, ports), { timeoutMs: 20_000 }),
  }
}

/** Rewrites the arguments of dig or curl, replacing the DNS Service and load balancer addresses with loopback ports. */
export function rewriteArgsForHighPorts(args: readonly string[], ports: HighPorts): string[] {
  return args.flatMap((arg, i) => {
    if (arg === `@${demoNetwork.dnsServiceIp}`) return ['@127.0.0.1', '-p', String(ports.dns)]
    // curl's `--resolve HOST:PORT:ADDRESS` cannot change the port, so it becomes
    // `--connect-to HOST:PORT:127.0.0.1:HIGH_PORT`.
    if (arg === '--resolve') return ['--connect-to']
    if (args[i - 1] !== '--resolve') return [arg]
    const [host, port] = arg.split(':')
    return [`${host}:${port}:127.0.0.1:${port === '443' ? ports.https : ports.http}`]
  })
}

function isFree(port: number): Promise<boolean> {
  const server = createServer()
  return new Promise((resolve) => {
    server.once('error', () => resolve(false))
    server.listen({ port, host: '0.0.0.0' }, () => server.close(() => resolve(true)))
  })
}
