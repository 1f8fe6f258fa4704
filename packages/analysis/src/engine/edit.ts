// A fix as a change to objects, so that it can be tried before it is offered.
import type { KubeObject } from '@kubewire/kube-model'
import { parseFieldPath } from '@kubewire/kube-model/internal'

/** One possible fix. */
export interface Edit {
  /** What the user is told to do. */
  readonly text: string
  /** The changed or new object. */
  readonly object: KubeObject
}

/** A copy of an object with another value in a field such as `spec.ports[0].targetPort`. */
export function withField(object: KubeObject, field: string, value: unknown): KubeObject {
  const set = (part: unknown, [key, ...rest]: readonly (string | number)[]): unknown => {
    if (key === undefined) return value
    const copy = Array.isArray(part) ? [...part] : { ...(part as object) }
    return Object.assign(copy, { [key]: set((copy as Record<string, unknown>)[key], rest) })
  }
  return set(object, parseFieldPath(field)) as KubeObject
}

/** A value as YAML on one line. */
export function printFlowYaml(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(printFlowYaml).join(', ')}]`
  if (typeof value === 'object' && value !== null)
    return `{${Object.entries(value)
      .map((entry) => entry.map(printFlowYaml).join(': '))
      .join(', ')}}`
  const isPlain =
    /^[a-z][\w./-]*$/i.test(String(value)) && !/^(?:true|false|null|yes|no|on|off|y|n)$/i.test(String(value))
  return isPlain ? String(value) : JSON.stringify(value)
}
