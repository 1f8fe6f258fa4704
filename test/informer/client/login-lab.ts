// What the table of logins runs in: files, proxies and other fronts of one API server, and our side of each case.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { KubeConfig } from '@kubernetes/client-node/dist/config.js'
import { connectCluster } from '@kubewire/informer/connect'
import { expect } from 'vitest'
import { keyPair, kubeconfigWith } from '../../harness/cluster-pki.ts'
import { relay } from '../../harness/front-proxy.ts'
import { listen } from '../../harness/listen.ts'
import { startTunnelProxy } from '../tunnel-proxy.ts'

export const idToken = `e30.${Buffer.from('{"exp":4102444800}').toString('base64url')}.e30`
/** Bearer token → user. */
export const tokens = {
  'faults-admin': 'admin',
  't-ann': 'ann',
  't-pod': 'pod',
  't-plugin': 'plugin',
  'sha256~abc': 'developer',
  'kubeconfig-u-1:abc': 'rancher',
  [idToken]: 'oidc',
}

async function startFronts(url) {
  const port = Number(new URL(url).port)
  const tls = (handler, name = 'server') => listen(https.createServer(keyPair(name), handler), 'https')
  const pass = (request, response) => relay(url + request.url, request, response)
  const passIf = (isAllowed) => (request, response) =>
    isAllowed(request) ? pass(request, response) : response.writeHead(400).end()
  const redirect = (to) => tls((request, response) => response.writeHead(307, { location: to + request.url }).end())
  const signIn = (request, response) => {
    request.headers.authorization ??= 'Bearer faults-admin'
    pass(request, response)
  }
  const below = (prefix, next) => (request, response) => {
    if (!request.url.startsWith(`${prefix}/apis/`)) return response.writeHead(404).end()
    request.url = request.url.slice(prefix.length)
    return next(request, response)
  }
  const kubectlProxy = await listen(http.createServer(signIn), 'http')
  return {
    kubectlProxy,
    forwardProxy: await listen(http.createServer(below('http://api.invalid', signIn)), 'http'),
    rancher: await tls(below('/k8s/clusters/c-m-1', pass)),
    teleport: await tls(passIf(({ socket }) => socket.servername === 'api.invalid')),
    commonName: await tls(pass, 'commonName'),
    onlyGzip: await tls(passIf(({ headers }) => headers['accept-encoding'] === 'gzip')),
    noGzip: await tls(passIf(({ headers }) => headers['accept-encoding'] === undefined)),
    basic: await tls((request, response) => {
      if (request.headers.authorization === `Basic ${btoa('ann:p:w')}`) request.headers.authorization = 'Bearer t-ann'
      pass(request, response)
    }),
    redirect: await redirect(url),
    redirectAway: await redirect(`https://localhost:${port}`),
    redirectToPlain: await redirect(kubectlProxy.url),
    http: await startTunnelProxy(port),
    https: await startTunnelProxy(port, 'https'),
    socks: await startTunnelProxy(port, 'socks5'),
    socksToPlain: await startTunnelProxy(kubectlProxy.port, 'socks5'),
    httpLogin: await startTunnelProxy(port, 'http', 'me:p@ss'),
    socksLogin: await startTunnelProxy(port, 'socks5', 'me:p@ss'),
  }
}

export async function startLoginLab(url) {
  const fronts = await startFronts(url)
  const root = mkdtempSync(join(tmpdir(), 'kwtest-logins-'))
  const port = new URL(url).port

  /** Writes the files of a case into a home directory of its own. */
  const prepare = (row) => {
    const home = mkdtempSync(join(root, 'home-'))
    const expand = (value) =>
      (typeof value === 'string' ? value : JSON.stringify(value))
        .replaceAll('<home>', home)
        .replace(/<(\w+)>/g, (_, name) => `127.0.0.1:${name === 'server' ? port : fronts[name].port}`)
    const cluster = { server: url, 'certificate-authority-data': btoa(keyPair('ca').cert), ...row.cluster }
    const files = {
      [row.at ?? '.kube/config']: { ...kubeconfigWith(cluster, row.user ?? { token: 't-ann' }), ...row.config },
      'account/token': 't-pod\n',
      'account/ca.crt': keyPair('ca').cert,
      ...row.files,
    }
    for (const [name, value] of Object.entries(files)) {
      mkdirSync(dirname(join(home, name)), { recursive: true })
      if (value !== undefined) writeFileSync(join(home, name), expand(value), { mode: 0o755 })
    }
    const pod = row.inPod ? { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: port } : {}
    // Without the machine's own authorities.
    const env = { HOME: home, SSL_CERT_FILE: '/dev/null', SSL_CERT_DIR: '/dev/null', ...pod, ...row.env }
    return JSON.parse(expand({ env, directory: join(home, 'account'), ...row.options }))
  }
  return {
    /** `whoAmI` resolves to a user's name, or rejects. `expected` is that name, or a pattern of the error. */
    async check(row, whoAmI, expected) {
      for (const { targets } of Object.values(fronts)) targets?.splice(0)
      const outcome = whoAmI(prepare(row))
      if (expected instanceof RegExp) return expect(outcome).rejects.toThrow(expected)
      expect(await outcome).toBe(expected)
      expect(Object.values(fronts).flatMap(({ targets = [] }) => targets)[0]).toBe(row.tunnel)
    },
    close() {
      for (const front of Object.values(fronts)) front.close()
      rmSync(root, { recursive: true })
    },
  }
}

export async function informerUser(options) {
  const cluster = await connectCluster(options)
  const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }
  const request = cluster.request({ method: 'POST', path: `/apis/${body.apiVersion}/selfsubjectreviews`, body })
  return describeUser(await request.finally(() => cluster.close()))
}

export async function clientNodeUser(options) {
  const kubeConfig = new KubeConfig()
  kubeConfig.loadFromFile(join(options.env.HOME, '.kube/config'))
  return informerUser({ ...options, kubeConfig })
}

/** The name in a SelfSubjectReview, with the groups that are not built in. */
export function describeUser({ status: { userInfo } }) {
  return [userInfo.username, ...userInfo.groups.filter((name) => !name.startsWith('system:'))].join(' ')
}
