// The images in the manifests that users already have.

import assert from 'node:assert/strict'
import { dnsAddon, proxyAddon } from '../addons.ts'
import { expectProxies } from '../proxy-census.ts'
import { eventually } from '../wait.ts'
import type { Workstation } from '../workstation.ts'
import { expectIngressInEveryFamily, expectServicesInEveryFamily } from './every-family.ts'
import type { Scenario } from './scenario.ts'
import {
  expectCleanStart,
  expectIngressAddress,
  expectWorkingWebhook,
  installIngressNginxManifest,
  requestWeb,
} from './steps.ts'

const controller = '-n ingress-nginx -l app=ingress-nginx'

export const imageSwap: readonly Scenario[] = [
  {
    name: "image swap: a Pod resolves and reaches a new Service through kubeadm's DaemonSet and Deployment",
    addons: 'kubewire',
    isForEveryFamily: true,
    async run(shell) {
      await expectProxies(shell, 'kube-proxy-ts')
      await expectServicesInEveryFamily(shell)
      for (const { pods } of [proxyAddon, dnsAddon]) await expectCleanStart(shell, pods)
      await shell.sh('kubectl -n kube-system exec daemonset/kube-proxy -- nfacct version')
      // As kops and OpenShift start them.
      const kops = '/go-runner --log-file=/tmp/log --also-stdout /usr/local/bin/kube-proxy --version'
      assert.match(await shell.sh(`kubectl -n kube-system exec daemonset/kube-proxy -- ${kops}`), /^Kubernetes v/)
      assert.match(await shell.sh('kubectl -n kube-system exec deployment/coredns -- coredns -version'), /^CoreDNS-/)
    },
  },
  {
    name: "image swap: ingress-nginx's Deployment serves, logs, validates, publishes its address and exits with 0",
    addons: 'kubewire',
    isForEveryFamily: true,
    async run(shell) {
      const url = await installIngressNginxManifest(shell)
      await expectCleanStart(shell, controller)
      const expectLogged = (line: RegExp): Promise<void> =>
        eventually(async () => assert.match(await shell.sh(`kubectl logs ${controller} --tail=100`), line), 30)

      assert.match(await requestWeb(shell, `${url}/from-outside`), /"pod":"web-/)
      await expectLogged(/"GET \/from-outside HTTP\/1.1" 200/)
      await shell.sh('head -c 2000000 /dev/zero > body')
      await requestWeb(shell, `${url}/upload`, '-T body')
      await expectLogged(/\[warn\].* buffered to a temporary file \/tmp\/nginx\//)
      await expectWorkingWebhook(shell)
      await expectIngressInEveryFamily(shell, 'ingress-nginx')

      await expectIngressAddress(
        shell,
        await shell.sh(`kubectl get pods ${controller} -o jsonpath='{.items[0].status.hostIPs[*].ip}'`),
      )
      for (const command of ['cat /etc/nginx/nginx.conf', '/dbg conf'])
        assert.match(
          await shell.sh(`kubectl -n ingress-nginx exec deployment/ingress-nginx-controller -- ${command}`),
          /upstream_balancer/,
        )
      assert.equal(await exitCodeOnDeletion(shell), '0')
    },
  },
]

/** A finalizer keeps the Pod's last status readable. */
function exitCodeOnDeletion(shell: Workstation): Promise<string> {
  return shell.sh(`pod="-n ingress-nginx $(kubectl get pods ${controller} -o name)"
    trap 'kubectl patch $pod --patch "metadata: { finalizers: null }" >&2' EXIT
    kubectl patch $pod --patch 'metadata: { finalizers: [kubewire.test/exit-code] }' >&2
    kubectl -n ingress-nginx scale deployment ingress-nginx-controller --replicas 0 >&2
    code='{.status.containerStatuses[0].state.terminated.exitCode}'
    kubectl wait $pod --for="jsonpath=$code" --timeout 2m >&2
    kubectl get $pod -o "jsonpath=$code"`)
}
