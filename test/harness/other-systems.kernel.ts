// Imitates what other systems do differently, and runs the test files that depend on it, as a user's `npm test` would.

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { whyNoOriginals } from './api-server.ts'
import { whyNoIngress } from './guards.ts'
import { runProgram } from './process.ts'

/** `setUp` runs in a mount namespace. There, `program NAME SCRIPT` puts a program at the front of the PATH. */
const systems = [
  {
    name: 'Ubuntu 26.04, where the package coreutils has no programs',
    setUp: `program dpkg-query 'exec /usr/bin/dpkg-query $(printf "%s\\n" "$@" | grep -vx coreutils)'`,
    files: ['nginx/stream-nginx.test', 'nginx/standard-output.test'],
    outcomes: ['passed'],
  },
  {
    name: 'macOS',
    setUp: 'export NODE_OPTIONS="--require \\"$PWD/test/harness/as-macos.cjs\\""',
    files: [
      'ingress-ts/src/sessions/sessions.test',
      'ingress-ts/src/config/controller-options.test',
      'ingress-ts/src/dashboards.test',
    ],
    outcomes: ['passed', 'skipped'],
  },
  {
    name: 'a version manager that wraps helm and kubectl',
    setUp: `mkdir "$scratch/versions"; mount --bind test/originals/bin "$scratch/versions"; mount -t tmpfs none test/originals/bin
      program version-manager 'name=$1; shift; exec "$(dirname "$0")/versions/$name" "$@"'
      for name in helm kubectl; do program $name "exec version-manager $name"' "$@"'; done`,
    files: ['environment-files.test'],
    // One test for each program. The others count as skipped.
    flags: ['-t', 'the digest of .?(an overlay|a chart).? follows'],
    outcomes: ['passed', 'skipped'],
  },
  {
    name: 'an nginx without modules',
    setUp: 'mount -t tmpfs none /usr/lib/nginx/modules',
    files: ['test/ingress/daemon.kernel', 'test/ingress/lua-access.kernel'],
    outcomes: ['skipped'],
  },
  {
    name: 'a PATH that names a file',
    setUp: 'PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin:/etc/passwd',
    files: ['daemon-kit/src/run-command.test'],
    outcomes: ['passed'],
  },
]

it.skipIf((whyNoIngress() ?? whyNoOriginals('helm', 'kubectl')) !== undefined).each(systems)(
  'no test fails with $name',
  async ({ setUp, files, flags = [], outcomes }) => {
    const scratch = mkdtempSync(join(tmpdir(), 'kwtest-system-'))
    onTestFinished(() => rmSync(scratch, { recursive: true }))
    const script = `scratch=$0; PATH=$scratch:$PATH
      program() { printf '#!/bin/sh\\n%s\\n' "$2" > "$scratch/$1"; chmod +x "$scratch/$1"; }
      ${setUp}
      exec node node_modules/vitest/vitest.mjs run --maxWorkers=1 --bail=1 --reporter=default --reporter=json --outputFile="$scratch/report.json" "$@"`
    const { exitCode, stdout, stderr } = await runProgram({
      program: 'env',
      args: [
        '-i',
        `PATH=${process.env.PATH}`,
        `HOME=${scratch}`,
        'unshare',
        '--mount',
        'sh',
        '-ec',
        script,
        scratch,
        ...files,
        ...flags,
      ],
      timeoutMs: 170_000,
    })
    expect(exitCode, stdout + stderr).toBe(0)
    const { testResults } = JSON.parse(readFileSync(join(scratch, 'report.json'), 'utf8'))
    const statuses = testResults.flatMap(({ assertionResults }) => assertionResults.map(({ status }) => status))
    expect([testResults.length, new Set(statuses)]).toEqual([files.length, new Set(outcomes)])
  },
)
