#!/usr/bin/env node
// The `mini-apiserver` command. It runs an in-memory Kubernetes API server, for development and tests, until SIGINT or
// SIGTERM. Invalid flags make it exit with status 2.

import { writeFileSync } from 'node:fs'
import { printProblem } from '@kubewire/kube-model'
import { type CliOptions, parseCliFlags, usage } from './cli-flags.ts'
import type { FaultRule } from './faults/faults.ts'
import { parseFault } from './faults/parse-fault.ts'
import { createMiniApiServer } from './mini-apiserver.ts'

async function main(argv: readonly string[]): Promise<number> {
  const parsed = parseCliFlags(argv)
  if ('error' in parsed) {
    process.stderr.write(`mini-apiserver: ${parsed.error}\n${usage}`)
    return 2
  }
  if (parsed.options.help) {
    process.stdout.write(usage)
    return 0
  }
  // Each `--fault` flag makes the server misbehave on purpose, for example by stalling a watch, to test its clients.
  const faults = parsed.options.faults.map(parseFault)
  const firstInvalid = faults.find((fault) => 'error' in fault)
  if (firstInvalid && 'error' in firstInvalid) {
    process.stderr.write(`mini-apiserver: --fault: ${firstInvalid.error}\n`)
    return 2
  }
  await serve(
    parsed.options,
    faults.flatMap((fault) => ('rule' in fault ? [fault.rule] : [])),
  )
  return 0
}

async function serve(options: CliOptions, faults: readonly FaultRule[]): Promise<void> {
  const server = await createMiniApiServer({
    listen: options.listen,
    isPlainHttp: options.isPlainHttp,
    serviceCidrs: options.serviceCidrs,
    hosts: options.certificateHosts,
    // The bearer tokens of the unprivileged users, from `--user TOKEN=NAME`.
    plainTokens: options.usersByToken,
    allowsFaults: options.allowsFaults,
    runsEndpointSlices: options.runsEndpointSlices,
    ...(options.adminToken === undefined ? {} : { adminToken: options.adminToken }),
  })
  // Load each directory of manifests, and keep watching it for changes.
  for (const directory of options.manifestDirectories) {
    await server.followManifests(directory, {
      onProblem: (problem) => process.stderr.write(`${printProblem(problem)}\n`),
    })
  }
  for (const rule of faults) server.faults.inject(rule)
  if (options.kubeconfigPath !== undefined) {
    writeFileSync(options.kubeconfigPath, server.kubeconfig(), { mode: 0o600 })
  }
  process.stdout.write(`mini-apiserver: serving on ${server.url}\n`)
  await new Promise<void>((resolve) => {
    process.once('SIGINT', () => resolve())
    process.once('SIGTERM', () => resolve())
  })
  await server.close()
}

process.exitCode = await main(process.argv.slice(2))
