// Represents a suggested fix as a changed object, so that `explain` can simulate the fix before it offers it.
import type { KubeObject } from '@kubewire/kube-model'
import { parseFieldPath } from '@kubewire/kube-model/internal'

/** A candidate fix. */
export interface Edit {
  /** The instruction that is shown to the user. */
  readonly text: string
  /** The changed or new object. */
  readonly object: KubeObject
}

/** Returns a copy of an object in which a field, such as `spec.ports[0].targetPort`, is set to `value`. */
export function withField(object: KubeObject, field: string, value: unknown): KubeObject {
  const set = (part: unknown, [key, ...rest]: readonly (string | number)[]): unknown => {
    if (key === undefined) return value
    const copy = Array.isArray(part) ? [...part] : { ...(part as object) }
    return Object.assign(copy, { [key]: set((copy as Record<string, unknown>)[key], rest) })
  }
  return set(object, parseFieldPath(field)) as KubeObject
}

/** Prints a value as YAML in flow style, on one line. */
export function printFlowYaml(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(printFlowYaml).join(', ')}]`
  if (typeof value === 'object' && value !== null) {
    const entries = Object.entries(value).map(([key, item]) => `${printFlowYaml(key)}: ${printFlowYaml(item)}`)
    return `{${entries.join(', ')}}`
  }
  const isPlain =
    /^[a-z][\w./-]*$/i.test(String(value)) && !/^(?:true|false|null|yes|no|on|off|y|n)$/i.test(String(value))
  return isPlain ? String(value) : JSON.stringify(value)
}
