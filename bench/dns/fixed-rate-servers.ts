// The programs of the fixed-rate benchmark: both servers with their images' defaults, the echo servers, and the load.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePorts } from '../../test/dns/daemon-world.ts'
import { mustRun, type RunningProgram, startProgram } from '../../test/harness/process.ts'
import { coreDnsBinary } from '../coredns-binary.ts'
import { imageCommand } from '../image-command.ts'
import { cpuMs } from '../process-usage.ts'
import { createMemoryCgroup } from './memory-cgroup.ts'
import { type Platform, platformCorefile } from './platform-corefiles.ts'

/** Where and how the servers run. */
export interface RateScene {
  readonly dir: string
  readonly kubeconfig: string
  readonly services: number
  /** 0 for no limits. */
  readonly limitMiB: number
  readonly millicores?: number
}

/** A running server. */
export interface RateServer {
  readonly port: number
  readonly program: RunningProgram
  /** From its start until it reported ready. */
  readonly startSeconds: number
  stop(): Promise<void>
}

/** One load. */
export interface RateLoad {
  readonly perSecond: number
  readonly seconds: number
  readonly mode?: 'udp' | 'tcp' | 'kept' | 'autopath'
}

/** What a load cost, with latencies in milliseconds. */
export interface RateResult {
  readonly microseconds: number
  readonly sent: number
  readonly failed: number
  readonly p50: number
  readonly p99: number
  /** The share of answers that took more than 10 ms. */
  readonly slowPercent: number
}

const fileOf = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

/** Compiles the C programs into a directory. */
export async function compilePrograms(dir: string): Promise<void> {
  for (const name of ['pod-load', 'echo', 'echo-tcp']) {
    await mustRun({ program: 'cc', args: ['-O2', '-o', join(dir, name), fileOf(`${name}.c`), '-lm'] })
  }
}

/** Starts a DNS server, which is then probed and scraped every 10 s, as in a cluster. */
export async function startServer(
  which: 'coredns-ts' | 'CoreDNS',
  platform: Platform,
  upstream: string,
  { dir, kubeconfig, limitMiB, millicores }: RateScene,
): Promise<RateServer> {
  const ports = await freePorts(4)
  const [port = 0] = ports
  const [corefile, hostsFile] = [join(dir, `Corefile-${port}`), join(dir, 'NodeHosts')]
  writeFileSync(hostsFile, '192.0.2.1 node-1\n')
  // CoreDNS has no k8s_gateway, so the row shows what the plugin adds.
  const served = which === 'CoreDNS' && platform === 'k8s_gateway' ? 'kubeadm' : platform
  writeFileSync(corefile, platformCorefile(served, { ports, kubeconfig, upstream, hostsFile }))
  const command = which === 'CoreDNS' ? [coreDnsBinary()] : imageCommand('coredns-ts')
  const cgroup = limitMiB === 0 ? undefined : createMemoryCgroup(`kubewire-bench-${port}`, limitMiB, millicores)
  const [file = '', ...args] = [...(cgroup?.prefix ?? []), ...command, '-conf', corefile]
  const startMs = performance.now()
  const program = startProgram({ program: file, args })
  const get = (path: string, at: number): Promise<boolean> =>
    fetch(`http://127.0.0.1:${ports[at + 1]}/${path}`)
      .then(async (response) => (await response.text()) !== '' && response.ok)
      .catch(() => false)
  const probes = setInterval(() => ['health', 'ready', 'metrics'].map(get), 10_000)
  const stop = async (): Promise<void> => {
    clearInterval(probes)
    await program.stop('SIGKILL')
    cgroup?.remove()
  }
  await program
    .waitUntil(async () => program.output().includes('CoreDNS-') && (await get('ready', 1)), 120_000)
    .catch((error: unknown) => stop().then(() => Promise.reject(error)))
  return { port, program, startSeconds: (performance.now() - startMs) / 1000, stop }
}

/** Starts the C program that only sends queries back. */
export async function startEcho(dir: string, { mode = 'udp' }: RateLoad): Promise<RateServer> {
  const [port = 0] = await freePorts(1)
  const program = startProgram({ program: join(dir, mode === 'udp' ? 'echo' : 'echo-tcp'), args: [String(port)] })
  await program.waitUntil(() => program.output().includes('ready'))
  return { port, program, startSeconds: 0, stop: async () => void (await program.stop('SIGKILL')) }
}

/** Sends a load. Equal seeds give equal lookups. */
export async function sendLoad(
  { port, program }: RateServer,
  { perSecond, seconds, mode = 'udp' }: RateLoad,
  seed: number,
  { dir, services }: RateScene,
): Promise<RateResult> {
  const beforeMs = cpuMs(program.pid)
  const args = [port, perSecond, seconds, services, seed, mode].map(String)
  const text = await mustRun({ program: join(dir, 'pod-load'), args, timeoutMs: 1000 * (seconds + 30) })
  if (!program.isRunning()) throw new Error(`the server exited: ${JSON.stringify(await program.ended)}`)
  const result = JSON.parse(text) as Omit<RateResult, 'microseconds'>
  return { ...result, microseconds: (1000 * (cpuMs(program.pid) - beforeMs)) / result.sent }
}
