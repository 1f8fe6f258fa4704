// Helpers for the fixes that `kubewire explain` suggests for a failing connection. A fix has a changed object, so that
// it can be simulated before it is offered, and an instruction for the user, in which values are printed as YAML.
import type { KubeObject } from '@kubewire/kube-model'
import { parseFieldPath } from '@kubewire/kube-model/internal'

/** A candidate fix. */
export interface CandidateFix {
  /** The instruction that is shown to the user. */
  readonly instruction: string
  /** The changed or new object. */
  readonly changedObject: KubeObject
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
  // A simple word needs no quotes, unless YAML 1.1 would read it as a boolean or null.
  const isPlain =
    /^[a-z][\w./-]*$/i.test(String(value)) && !/^(?:true|false|null|yes|no|on|off|y|n)$/i.test(String(value))
  return isPlain ? String(value) : JSON.stringify(value)
}
