// Lint rule `headless-without-ready`: reports a headless Service without ready endpoints, whose name therefore does not
// resolve. DNS publishes only ready endpoints, unless the Service sets `publishNotReadyAddresses`.

import { sortedObjects } from '@kubewire/kube-model'
import { endpointSlicesOf, readyEndpoints } from '../../input/slices-of.ts'
import type { LintRule } from '../lint-rule.ts'
import { noEndpointsFindingBuilder } from '../no-endpoints.ts'

export const headlessWithoutReady: LintRule = {
  id: 'headless-without-ready',
  severity: 'warning',
  summary: 'a headless Service has no ready endpoint',
  docs:
    'A headless Service resolves to its ready endpoints, and to NXDOMAIN if it has none. StatefulSet Pods that ' +
    'discover each other before they are ready need `publishNotReadyAddresses: true`.',
  example: `apiVersion: v1
kind: Service
metadata: {name: db, namespace: shop}
spec: {clusterIP: None, selector: {app: db}, ports: [{port: 5432}]}
`,
  check: (snapshot, objects = []) =>
    sortedObjects(snapshot.services)
      .filter(({ spec }) => spec?.clusterIP === 'None' && spec.type !== 'ExternalName')
      .filter((service) => readyEndpoints(endpointSlicesOf(snapshot, service)).length === 0)
      // The warning becomes a note if the Service's Pods may be defined in files that were not given.
      .map(noEndpointsFindingBuilder(snapshot, objects, 'no endpoint is ready: its name does not resolve')),
}
