// cert-manager issues and renews the certificate of each site through Pebble, while requests for the site are running.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { gatewayApi } from '../objects.ts'
import { create, namespace, resource, send, startTraffic, visit, waitFor } from './cluster.ts'
import { sites } from './sites.ts'

const certificates = resource('cert-manager.io/v1', 'Certificate')
const acmePort = 14_000

/** Starts Pebble and cert-manager, and resolves to the checks by title. */
export async function prepareCertificates({ directory, kubeconfig, localhost, start }) {
  const pebble = {
    listenAddress: `127.0.0.1:${acmePort}`,
    certificate: localhost.certFile,
    privateKey: localhost.keyFile,
    httpPort: 80,
    tlsPort: 443,
    keyAlgorithm: 'ecdsa',
    retryAfter: { authz: 1, order: 1 },
  }
  writeFileSync(join(directory, 'pebble.json'), JSON.stringify({ pebble }))
  const env = { PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0', PEBBLE_AUTHZREUSE: '0' }
  start('pebble', ['-config', join(directory, 'pebble.json')], env)
  const acmeDirectory = { isTls: true, port: acmePort, path: '/dir', headers: { 'user-agent': 'test' } }
  await waitFor('Pebble', async () => (await send(acmeDirectory)).status === 200)
  start('cert-manager', ['--kubeconfig', kubeconfig])
  await create(
    issuer('ingress', { ingress: { ingressClassName: 'nginx' } }, localhost.cert),
    issuer('gateway', { gatewayHTTPRoute: {} }, localhost.cert),
    secret('users', { auth: 'ann:{PLAIN}secret' }),
    secret('client-ca', { 'ca.crt': localhost.cert }),
    ...sites.flatMap(({ objects }) => objects),
  )
  return Object.fromEntries(
    sites.map((site) => [`the certificate of ${site.name} is issued and renewed`, () => checkSite(site)]),
  )
}

function issuer(name, http01, ca) {
  const server = `https://localhost:${acmePort}/dir`
  const acme = { server, caBundle: btoa(ca), privateKeySecretRef: { name }, solvers: [{ http01 }] }
  return { apiVersion: 'cert-manager.io/v1', kind: 'ClusterIssuer', metadata: { name }, spec: { acme } }
}

const secret = (name, stringData) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name }, stringData })

const describeResponse = ({ status, headers, text }) =>
  [status, headers.location, status === 200 && text].filter(Boolean).join(' ')
const isIssued = ({ certificate }) => /Pebble/.test(certificate?.issuer?.CN)

async function checkSite(site) {
  const { name, names, owner, annotations } = site
  const statusByUrl = Object.entries(site.statuses).flatMap(([host, [http, https]]) => [
    [`http://${host}/page`, http],
    [`https://${host}/page`, https],
  ])
  const servedAtFirst = statusByUrl.filter(([url]) => url.startsWith('http:') || !site.needsCertificateForHttps)
  await checkUndisturbed(servedAtFirst, describeResponse, async () => {
    await resource(owner.apiVersion, owner.kind).patch(name, { metadata: { annotations } })
    await waitForRevision(site, 1)
  })
  const readSerials = () =>
    Promise.all(names.map(async (host) => (await visit(`https://${host}/`)).certificate?.serialNumber))
  const firstSerials = await readSerials()
  const withIssuer = (response) => `${describeResponse(response)} ${isIssued(response) ? 'issued' : ''}`
  await checkUndisturbed(statusByUrl, withIssuer, async () => {
    await requestRenewal(name)
    await waitForRevision(site, 2)
    if (!site.servesCertificate) return
    await waitFor('the renewed certificate', readSerials, (serials) =>
      serials.every((one) => !firstSerials.includes(one)),
    )
  })
}

/** Waits for the expected statuses, and then checks that no response changes during `action`. */
async function checkUndisturbed(statusByUrl, describe, action) {
  const urls = statusByUrl.map(([url]) => url)
  const readStatuses = () => Promise.all(urls.map(async (url) => [url, (await visit(url)).status]))
  await waitFor('the site', readStatuses, (found) => isDeepStrictEqual(found, statusByUrl))
  const before = await Promise.all(urls.map(async (url) => [url, [describe(await visit(url))]]))
  const traffic = startTraffic(urls, describe)
  try {
    await action()
  } finally {
    await traffic.stop()
  }
  assert.deepEqual(await traffic.stop(), Object.fromEntries(before))
}

/** Waits until the certificate is issued and served, and its challenges are gone. */
async function waitForRevision({ name, names, servesCertificate }, revision) {
  const readProgress = async () => ({
    revision: (await certificates.get(name))?.status?.revision,
    challenges: (await resource('acme.cert-manager.io/v1', 'Challenge').list())
      .filter(({ spec }) => names.includes(spec.dnsName))
      .map(({ status }) => status?.reason),
    solverRoutes: (await resource(gatewayApi, 'HTTPRoute').list()).filter(
      ({ metadata, spec }) => metadata.ownerReferences !== undefined && names.includes(spec.hostnames[0]),
    ).length,
  })
  const isDone = (progress) => isDeepStrictEqual(progress, { revision, challenges: [], solverRoutes: 0 })
  await waitFor(`revision ${revision}`, readProgress, isDone, 120_000)
  for (const host of servesCertificate ? names : [])
    await waitFor(`the certificate of ${host}`, async () => isIssued(await visit(`https://${host}/`)))
  // The requests go on while the controller removes the challenge.
  await sleep(2000)
}

/** Does what `cmctl renew` does. */
async function requestRenewal(name) {
  const { metadata, status } = await certificates.get(name)
  const issuing = {
    type: 'Issuing',
    status: 'True',
    reason: 'ManuallyTriggered',
    observedGeneration: metadata.generation,
  }
  const conditions = [...status.conditions.filter(({ type }) => type !== 'Issuing'), issuing]
  await certificates.patchStatus(name, { conditions })
}
