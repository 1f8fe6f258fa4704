// What clients carry from one request to the next must outlive the controller's Pods.

import assert from 'node:assert/strict'
import { imageOf, testImage } from '../images/sources.ts'
import { collectorProgram } from '../programs.ts'
import { eventually } from '../wait.ts'
import type { Scenario } from './scenario.ts'
import { installIngressChart, requestWeb } from './steps.ts'

const collectorImage = 'registry.test/collector:1'
const traceId = '4bf92f3577b34da6a3ce929d0e0e4736'
const sessions = 6

export const sessionsAndTraces: Scenario = {
  name: 'ingress chart: cookie sessions and a trace survive a rolling update',
  addons: 'kubewire',
  async run(shell) {
    await shell.cluster.loadImage(testImage('collector', await collectorProgram()), [collectorImage])
    await shell.sh(`kubectl apply -f manifests/collector.yaml
      kubectl annotate ingress web nginx.ingress.kubernetes.io/affinity=cookie`)
    await shell.settledPods('-l app=collector', collectorImage)
    const config = { 'enable-opentelemetry': true, 'otlp-collector-host': 'collector.default.svc' }
    const url = await installIngressChart(shell, 'ingress-ts', { controller: { config } })

    const spanIds: string[] = []
    const podOf = async (session: number): Promise<string> => {
      const flags = `-b jar-${session} -c jar-${session} -H 'traceparent: 00-${traceId}-00f067aa0ba902b7-01'`
      const { pod, headers } = JSON.parse(await requestWeb(shell, url, flags))
      const [, trace, span] = headers.traceparent.split('-')
      assert.equal(trace, traceId)
      spanIds.push(span)
      return pod
    }
    const pods: string[] = []
    for (let session = 0; session < sessions; session++) pods.push(await podOf(session))
    const expectSamePods = async (): Promise<void> => {
      for (const [session, pod] of pods.entries()) assert.equal(await podOf(session), pod)
    }

    let isUpdating = true
    const update = shell
      .sh(
        `helm upgrade ingress-ts deploy/ingress-ts/chart -n ingress-ts --reuse-values --wait --set controller.image.tag=next`,
      )
      .then(() => shell.settledPods('-n ingress-ts', imageOf('ingress-ts', 'next')))
      .finally(() => {
        isUpdating = false
      })
    const during = async (): Promise<void> => {
      while (isUpdating) await expectSamePods()
    }
    await Promise.all([update, during()])
    await expectSamePods()

    await eventually(async () => {
      const log = await shell.sh('kubectl logs collector')
      assert.deepEqual(
        spanIds.filter((id) => !log.includes(id)),
        [],
      )
    })
    await shell.sh('kubectl delete -f manifests/collector.yaml')
  },
}
