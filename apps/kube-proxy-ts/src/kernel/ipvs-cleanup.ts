// Removes the virtual servers, ipsets and dummy interface of kube-proxy's IPVS mode. This runs for `--cleanup`, and
// on a node that switches from IPVS mode, once the new rules are installed. The caller must first remove the iptables
// rules of IPVS mode, because they reference the ipsets.

import { existsSync, readFileSync } from 'node:fs'
import { CommandError, runCommand } from '@kubewire/daemon-kit'
import type { ProxyConfiguration } from '@kubewire/iptables-gen/config'
import { planIpSetCleanup, planIpvsCleanup } from '@kubewire/iptables-gen/internal'
import { messageOf } from '@kubewire/kube-model/internal'
import type { CleanupFailure } from './cleanup-table.ts'

const ipvsInterface = 'kube-ipvs0'

/** Reports whether `kube-ipvs0` exists, which shows that IPVS mode has run on this node and was not cleaned up. */
export function hasIpvsInterface(): boolean {
  return readFileSync('/proc/net/dev', 'utf8').includes(`\n${ipvsInterface}:`)
}

/**
 * Returns a function that removes the IPVS state, and resolves to what could not be removed. It does nothing unless it
 * has found `kube-ipvs0`, because any virtual servers and ipsets then belong to another program.
 */
export function createIpvsCleanup({ values }: ProxyConfiguration): () => Promise<readonly CleanupFailure[]> {
  // Virtual servers in these CIDRs are kept.
  const excludedCidrs = (values.get('ipvs.excludeCIDRs') ?? []) as readonly string[]
  let hasFoundInterface = false
  return async () => {
    try {
      if (hasIpvsInterface()) {
        hasFoundInterface = true
        if (existsSync('/proc/net/ip_vs')) {
          const virtualServers = await run('ipvsadm', ['--save', '-n'])
          await run('ipvsadm', ['--restore'], planIpvsCleanup(virtualServers, excludedCidrs))
        }
        await run('ip', ['link', 'delete', ipvsInterface])
      }
      return hasFoundInterface ? await destroyIpSets() : []
    } catch (error) {
      // The ipsets match no packets, so they are not worth a failure in every period if `ipset` is not installed.
      if (error instanceof CommandError && error.code === 'KIT_COMMAND_MISSING' && !error.isRetryable)
        hasFoundInterface = false
      return [{ reason: `IPVS mode: ${messageOf(error)}` }]
    }
  }
}

// `ipset restore` stops at its first error, so each set gets a run of its own.
async function destroyIpSets(): Promise<readonly CleanupFailure[]> {
  const failures: CleanupFailure[] = []
  for (const command of planIpSetCleanup(await run('ipset', ['list', '-name'])).match(/.+/g) ?? [])
    await run('ipset', ['restore'], `${command}\n`).catch((error: unknown) => {
      // ipset exits with 1 for every error of the kernel.
      const isInUse = messageOf(error).includes('in use by a kernel component')
      failures.push({ reason: `IPVS mode: ${command}: ${messageOf(error)}`, isInUse })
    })
  return failures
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
