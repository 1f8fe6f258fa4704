// Lint rule `external-name-loop`: reports ExternalName Services that form a CNAME loop or whose target is an IP
// address. Neither ever resolves.

import { type ClusterSnapshot, objectKey, parseIp, type Service, sortedObjects } from '@kubewire/kube-model'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'

export const externalNameLoop: LintRule = {
  id: 'external-name-loop',
  severity: 'error',
  summary: 'an ExternalName forms a CNAME loop or is an IP address',
  docs:
    'An ExternalName Service is a CNAME record. If it points back to itself, or its target is an IP address, it ' +
    'never resolves; clients see a timeout or SERVFAIL.',
  example: `apiVersion: v1
kind: Service
metadata: {name: a, namespace: shop}
spec: {type: ExternalName, externalName: b.shop.svc.cluster.local}
---
apiVersion: v1
kind: Service
metadata: {name: b, namespace: shop}
spec: {type: ExternalName, externalName: a.shop.svc.cluster.local}
`,
  check: (snapshot) =>
    sortedObjects(snapshot.services).flatMap((service): LintFinding[] => {
      const target = service.spec?.externalName
      if (service.spec?.type !== 'ExternalName' || target === undefined) return []
      if (parseIp(target) !== undefined) {
        return [
          finding(service, 'spec.externalName', `"${target}" is an IP address and does not resolve as a CNAME target`),
        ]
      }
      const chain = findCnameLoop(snapshot, service)
      return chain === undefined ? [] : [finding(service, 'spec.externalName', `CNAME loop: ${chain.join(' → ')}`)]
    }),
}

const maxChainLength = 20

/**
 * Follows ExternalName targets from `start`. Returns the chain of Services if it leads back to `start` within
 * `maxChainLength` steps, and otherwise `undefined`.
 */
function findCnameLoop(snapshot: ClusterSnapshot, start: Service): readonly string[] | undefined {
  const first = keyOf(start)
  const chain = [first]
  for (let next = targetServiceOf(snapshot, start); next !== undefined; next = targetServiceOf(snapshot, next)) {
    chain.push(keyOf(next))
    if (keyOf(next) === first) return chain
    // A loop that does not include `start` is reported for its own members.
    const isOtherLoop = chain.indexOf(keyOf(next)) < chain.length - 1
    if (isOtherLoop || chain.length > maxChainLength) return undefined
  }
  return undefined
}

/** Returns the Service that an ExternalName Service points to, if it is in the snapshot. */
function targetServiceOf(snapshot: ClusterSnapshot, { spec }: Service): Service | undefined {
  if (spec?.type !== 'ExternalName') return undefined
  const [, name = '', namespace = ''] =
    /^([^.]+)\.([^.]+)\.svc(?:\.cluster\.local)?\.?$/.exec(spec.externalName ?? '') ?? []
  return snapshot.services.get(name, namespace)
}

function keyOf({ metadata }: Service): string {
  return objectKey(metadata?.namespace, metadata?.name ?? '')
}
