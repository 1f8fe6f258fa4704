// Steps and checks that several scenarios share.

import assert from 'node:assert/strict'
import type { KubeObject } from '@kubewire/kube-model'
import { urlHost } from '../cluster/addresses.ts'
import { imageOf, toolboxImage } from '../images/sources.ts'
import { eventually } from '../wait.ts'
import type { Workstation } from '../workstation.ts'

/** Objects as input for `kubectl apply -f -`. */
export function listOf(items: readonly KubeObject[]): string {
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
}

/** Replaces every backend Pod. Under traffic, this fails unless the running daemons follow the change. */
export async function replaceBackends(shell: Workstation): Promise<void> {
  await shell.sh('kubectl rollout restart deployment web && kubectl rollout status deployment web')
  await shell.settledPods('-l app=web', toolboxImage)
}

/** Applies manifests/ingress-nginx.yaml, and resolves to the URL of its node port. */
export async function installIngressNginxManifest(shell: Workstation): Promise<string> {
  await shell.sh(`kubectl create namespace ingress-nginx
    openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=webhook \
      -addext subjectAltName=DNS:ingress-nginx-controller.ingress-nginx.svc
    kubectl -n ingress-nginx create secret generic ingress-nginx-admission --from-file cert --from-file key
    sed "s|CA_BUNDLE|$(openssl base64 -A < cert)|" manifests/ingress-nginx.yaml | kubectl -n ingress-nginx apply -f -`)
  await shell.settledPods('-n ingress-nginx', imageOf('ingress-ts'))
  return ingressUrl(shell, 'ingress-nginx')
}

/** Installs a chart in a namespace of the release's name, and resolves to the URL of its node port. */
export async function installIngressChart(
  shell: Workstation,
  release: string,
  values: object,
  chart = 'deploy/ingress-ts/chart',
): Promise<string> {
  const install = `helm install ${release} ${chart} -n ${release} --create-namespace --wait -f manifests/ingress-values.yaml -f -`
  await shell.sh(install, JSON.stringify({ fullnameOverride: release, ...values }))
  return ingressUrl(shell, release)
}

/** The URL of a controller's HTTP node port, once it serves the Ingress `web`. */
export async function ingressUrl(
  shell: Workstation,
  namespace: string,
  service = `${namespace}-controller`,
): Promise<string> {
  const port = await shell.sh(`kubectl -n ${namespace} get service ${service} -o jsonpath='{.spec.ports[0].nodePort}'`)
  const [address = ''] = await shell.nodeAddresses(shell.cluster.nodes[0] ?? '')
  const url = `http://${urlHost(address)}:${port}`
  await eventually(() => requestWeb(shell, url))
  return url
}

/** Rejects unless the status is below 400. */
export function requestWeb(shell: Workstation, url: string, curlFlags = ''): Promise<string> {
  return shell.sh(`curl -fsS --connect-timeout 5 --max-time 300 -H 'Host: web.test' ${curlFlags} '${url}'`)
}

/** A valid Ingress is admitted, and one that repeats a host and path is denied. */
export async function expectWorkingWebhook(shell: Workstation): Promise<void> {
  const create = (host: string): Promise<string> =>
    shell.sh(`kubectl create ingress other --class nginx --rule '${host}/*=web:80' --dry-run=server`)
  await eventually(() => create('other.test'))
  await eventually(() => assert.rejects(create('web.test'), /denied the request/))
}

export async function expectIngressAddress(shell: Workstation, address: string): Promise<void> {
  await eventually(async () =>
    assert.equal(await shell.sh("kubectl get ingress web -o jsonpath='{.status.loadBalancer.ingress[*].ip}'"), address),
  )
}

/** Nothing from Node, V8, the dynamic linker or nginx that suggests a broken image. */
export async function expectCleanStart(shell: Workstation, pods: string): Promise<void> {
  const log = await shell.sh(`kubectl logs ${pods} --tail=-1`)
  assert.notEqual(log, '')
  assert.deepEqual(log.match(/^.*(unrecognized flag|\(node:\d+\)|ld\.so|\[(warn|alert|emerg)\]).*/gm), null)
}
