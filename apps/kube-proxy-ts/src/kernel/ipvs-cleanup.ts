// Removes the virtual servers, ipsets and dummy interface of kube-proxy's IPVS mode. This runs for `--cleanup`, and
// on a node that switches from IPVS mode, once the new rules are installed. The caller must first remove the iptables
// rules of IPVS mode, because they reference the ipsets.

import { existsSync, readFileSync } from 'node:fs'
import { runCommand } from '@kubewire/daemon-kit'
import { planIpSetCleanup, planIpvsCleanup } from '@kubewire/iptables-gen'
import type { ProxyConfiguration } from '@kubewire/iptables-gen/config'
import type { CleanupFailure } from './cleanup-table.ts'

const ipvsInterface = 'kube-ipvs0'

/** Reports whether `kube-ipvs0` exists, which shows that IPVS mode has run on this node and was not cleaned up. */
export function hasIpvsInterface(): boolean {
  return readFileSync('/proc/net/dev', 'utf8').includes(`\n${ipvsInterface}:`)
}

/**
 * Removes the IPVS state, and resolves to what could not be removed. Does nothing without `kube-ipvs0`, because any
 * virtual servers then belong to another program.
 */
export async function cleanUpIpvs({ values }: ProxyConfiguration): Promise<readonly CleanupFailure[]> {
  // Virtual servers in these CIDRs are kept.
  const excludedCidrs = (values.get('ipvs.excludeCIDRs') ?? []) as readonly string[]
  try {
    if (!hasIpvsInterface()) return []
    if (existsSync('/proc/net/ip_vs')) {
      const virtualServers = await run('ipvsadm', ['--save', '-n'])
      await run('ipvsadm', ['--restore'], planIpvsCleanup(virtualServers, excludedCidrs))
    }
    await run('ip', ['link', 'delete', ipvsInterface])
    const setNames = await run('ipset', ['list', '-name'])
    await run('ipset', ['restore'], planIpSetCleanup(setNames))
    return []
  } catch (error) {
    return [{ reason: `IPVS mode: ${error instanceof Error ? error.message : String(error)}` }]
  }
}

async function run(program: string, args: readonly string[], input?: string): Promise<string> {
  // The `plan…Cleanup` functions return an empty input if there is nothing to remove. Listings pass no input.
  if (input === '') return ''
  const { exitCode, signal, stdout, stderr } = await runCommand(program, args, {
    input: input ?? '',
    timeoutMs: 300_000,
  })
  if (exitCode === 0) return stdout
  throw new Error(`${program} ${args.join(' ')} exited with status ${exitCode ?? signal}: ${stderr.trim()}`)
}
