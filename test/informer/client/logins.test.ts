// The table of logins against a mock of the API server's authentication, which needs no upstream program.

import { createSecureServer } from 'node:http2'
import { afterAll, beforeAll, it } from 'vitest'
import { keyPair } from '../../harness/cluster-pki.ts'
import { listen } from '../../harness/listen.ts'
import { commonCases, fileCases } from './login-cases.ts'
import { clientNodeUser, informerUser, startLoginLab, tokens } from './login-lab.ts'

function whoAmI(request, response) {
  const { headers, socket } = request.resume()
  const user = socket.getPeerCertificate().subject?.CN ?? tokens[headers.authorization?.slice('Bearer '.length)]
  if (user === undefined) return response.writeHead(401).end()
  const username = Buffer.from(headers['impersonate-user'] ?? user, 'latin1').toString()
  const userInfo = { username, groups: headers['impersonate-group']?.split(', ') ?? [] }
  return response.writeHead(201, { 'content-type': 'application/json' }).end(JSON.stringify({ status: { userInfo } }))
}

let server: Awaited<ReturnType<typeof listen>>
let lab: Awaited<ReturnType<typeof startLoginLab>>
beforeAll(async () => {
  const options = { ...keyPair('server'), allowHTTP1: true, requestCert: true, rejectUnauthorized: false }
  server = await listen(createSecureServer(options, whoAmI), 'https')
  lab = await startLoginLab(server.url)
})
afterAll(() => {
  lab.close()
  server.close()
})

it.each([...commonCases, ...fileCases])('%s', (_name, row, expected) => lab.check(row, informerUser, expected))

it.each(commonCases)('%s, in a KubeConfig', (_name, row, expected) => lab.check(row, clientNodeUser, expected))
