// Inspects the ports and arguments of a Pod's containers, to judge which ports the Pod listens on.

import type { KnownPod } from './known-pods.ts'

/** Returns the ports that a Pod's containers and sidecars declare. */
export function declaredPorts({ spec }: KnownPod): readonly { name?: string; port: number; protocol: string }[] {
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
  return [...(spec.containers ?? []), ...sidecars].flatMap(({ ports = [] }) =>
    ports.map(({ name, containerPort = 0, protocol }) => ({
      ...(name ? { name } : {}),
      port: containerPort,
      protocol: protocol || 'TCP',
    })),
  )
}

/**
 * Explains why a named targetPort does not resolve on this Pod. The text continues a sentence whose subject is the Pod.
 */
export function whyNoNamedPort(pod: KnownPod, name: string, protocol: string): string {
  const portWithName = declaredPorts(pod).find((one) => one.name === name)
  return portWithName === undefined
    ? `has no port named "${name}"`
    : `declares its port "${name}" as ${portWithName.protocol}, but the Service's port is ${protocol}`
}

/** Returns the `command` and `args` of a Pod's containers, without init containers, as one list. */
export function commandArgsOf({ spec }: KnownPod): readonly string[] {
  return (spec.containers ?? []).flatMap(({ command = [], args = [] }) => [command, args].flat()).map(String)
}

/**
 * Reports whether the Pod probably does not listen on `port`: it declares ports other than for metrics, health checks
 * and the like, but no port, probe, argument or variable mentions this number.
 */
export function probablyLacksPort(pod: KnownPod, port: number): boolean {
  const declared = declaredPorts(pod).filter(
    ({ name = '' }) => !/metric|prom|health|probe|admin|debug|telemetry/.test(name),
  )
  return declared.length > 0 && !mentionsPort(pod, port)
}

/** Reports whether the number appears in a container, outside its `image`, `resources` and `securityContext`. */
export function mentionsPort(pod: KnownPod, port: number): boolean {
  const containers = [...(pod.spec.containers ?? []), ...(pod.spec.initContainers ?? [])]
  const mention = new RegExp(`(?<![\\w.])${port}(?![\\w.])`)
  const withoutImages = JSON.stringify(containers, (key, value: unknown) =>
    /^(?:image|resources|securityContext)$/.test(key) ? undefined : value,
  )
  return mention.test(withoutImages)
}
