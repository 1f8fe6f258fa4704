// kubectl is the referee: on a real API server, it and the informer sign in as the same user, or both refuse.

import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { originalBinary, whyNoOriginals } from '../../harness/api-server.ts'
import { servingFlags } from '../../harness/cluster-pki.ts'
import { whyNoNetns } from '../../harness/netns.ts'
import { withServiceAccount } from '../../harness/service-account.ts'
import { type RealServer, startRealServer } from '../real-server.ts'
import { commonCases, fileCases } from './login-cases.ts'
import { clientNodeUser, describeUser, informerUser, startLoginLab, tokens } from './login-lab.ts'

const reason = whyNoNetns() ?? whyNoOriginals('kubectl', 'kube-apiserver', 'server')
if (reason !== undefined) console.log(`logins.kernel.ts skipped: ${reason}`)

async function kubectlUser({ env, directory, context, path, server }) {
  const flags = Object.entries({ context, kubeconfig: path, server }).flatMap(([name, value]) =>
    value ? `--${name}=${value}` : [],
  )
  const { program, args } = withServiceAccount(directory, [
    originalBinary('kubectl'),
    'auth',
    'whoami',
    '-ojson',
    ...flags,
  ])
  const running = promisify(execFile)(program, args, { env: { PATH: process.env.PATH, ...env } })
  running.child.stdin.end()
  return describeUser(JSON.parse((await running).stdout))
}

describe.skipIf(reason !== undefined)('logins', () => {
  let directory: string
  let server: RealServer
  let lab: Awaited<ReturnType<typeof startLoginLab>>
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'kwtest-referee-'))
    const lines = Object.entries(tokens).map(([token, user]) => `${token},${user},${user},system:masters\n`)
    writeFileSync(join(directory, 'tokens'), lines.join(''))
    server = await startRealServer([...servingFlags(directory), `--token-auth-file=${directory}/tokens`])
    lab = await startLoginLab(server.url)
  })
  afterAll(async () => {
    lab?.close()
    await server?.close()
    rmSync(directory, { recursive: true })
  })

  it.each([...commonCases, ...fileCases])('%s', async (_name, row, expected) => {
    await lab.check(row, kubectlUser, row.kubectl ?? (expected instanceof RegExp ? /Command failed/ : expected))
    await lab.check(row, informerUser, expected)
  })

  it.each(commonCases)('%s, in a KubeConfig', (_name, row, expected) => lab.check(row, clientNodeUser, expected))
})
