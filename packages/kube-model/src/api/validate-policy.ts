// Validates the port numbers of a NetworkPolicy as kube-apiserver 1.37 does (`pkg/apis/networking/validation`), for
// mini-apiserver and the manifest checks.

import type { ApiObject } from './api-object.ts'
import { type FieldError, invalidValue } from './field-error.ts'
import { type JsonObject, objectAt, objectsAt } from './json.ts'
import { invalidPortMessage, isPort } from './validate-port.ts'

/** Validates the numeric `port` and `endPort` in all ingress and egress rules. Port names are not checked. */
export function validateNetworkPolicyPorts(policy: ApiObject): FieldError[] {
  const errors: FieldError[] = []
  for (const direction of ['ingress', 'egress']) {
    for (const [i, rule] of objectsAt(objectAt(policy, 'spec'), direction).entries()) {
      for (const [j, port] of objectsAt(rule, 'ports').entries()) {
        const error = portError(port, `spec.${direction}[${i}].ports[${j}]`)
        if (error) errors.push(error)
      }
    }
  }
  return errors
}

function portError({ port, endPort }: JsonObject, path: string): FieldError | undefined {
  if (typeof port === 'number' && !isPort(port)) return invalidValue(`${path}.port`, port, invalidPortMessage)
  if (typeof endPort !== 'number') return undefined
  const invalid = (detail: string): FieldError => invalidValue(`${path}.endPort`, endPort, detail)
  if (typeof port !== 'number')
    return invalid(`may not be specified when \`port\` is ${port === undefined ? 'not specified' : 'non-numeric'}`)
  if (endPort < port) return invalid('must be greater than or equal to `port`')
  return isPort(endPort) ? undefined : invalid(invalidPortMessage)
}
