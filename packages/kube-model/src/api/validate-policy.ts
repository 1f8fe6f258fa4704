// Validates a NetworkPolicy as kube-apiserver 1.37 does (`pkg/apis/networking/validation`), for
// mini-apiserver and the manifest checks.

import { parseCidrSloppy } from '../ip.ts'
import type { ApiObject } from './api-object.ts'
import { type FieldError, forbiddenField, invalidValue, requiredField, unsupportedValue } from './field-error.ts'
import { isObject, type JsonObject, objectAt, objectsAt, textAt, textsAt } from './json.ts'
import { labelErrors } from './validate-meta.ts'
import { invalidPortMessage, isPort, portNameProblems } from './validate-port.ts'

/** Validates the selectors, peers, ports and types. A CIDR may have host bits, which older API servers accept. */
export function validateNetworkPolicy(policy: ApiObject): FieldError[] {
  const spec = objectAt(policy, 'spec')
  const errors = selectorErrors(objectAt(spec, 'podSelector'), 'spec.podSelector')
  for (const [direction, peersKey] of Object.entries({ ingress: 'from', egress: 'to' })) {
    for (const [i, rule] of objectsAt(spec, direction).entries()) {
      const path = `spec.${direction}[${i}]`
      for (const [j, port] of objectsAt(rule, 'ports').entries())
        errors.push(...portErrors(port, `${path}.ports[${j}]`))
      for (const [j, peer] of objectsAt(rule, peersKey).entries())
        errors.push(...peerErrors(peer, `${path}.${peersKey}[${j}]`))
    }
  }
  const types = textsAt(spec, 'policyTypes')
  if (types.length > 2)
    return [...errors, invalidValue('spec.policyTypes', types, 'may not specify more than two policyTypes')]
  return [...errors, ...types.flatMap((type, i) => enumErrors(`spec.policyTypes[${i}]`, type, ['Ingress', 'Egress']))]
}

function enumErrors(path: string, value: string, allowed: readonly string[]): FieldError[] {
  return allowed.includes(value) ? [] : [unsupportedValue(path, value, allowed)]
}

function selectorErrors(selector: JsonObject, path: string): FieldError[] {
  const matchLabels = objectAt(selector, 'matchLabels')
  const labels = Object.fromEntries(Object.keys(matchLabels).map((key) => [key, textAt(matchLabels, key)]))
  return [
    ...labelErrors(labels, `${path}.matchLabels`),
    ...objectsAt(selector, 'matchExpressions').flatMap((one, i) =>
      expressionErrors(one, `${path}.matchExpressions[${i}]`),
    ),
  ]
}

function expressionErrors(expression: JsonObject, path: string): FieldError[] {
  const operator = textAt(expression, 'operator')
  const values = textsAt(expression, 'values')
  const errors: FieldError[] = []
  if (operator === 'In' || operator === 'NotIn') {
    if (values.length === 0)
      errors.push(requiredField(`${path}.values`, "must be specified when `operator` is 'In' or 'NotIn'"))
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    if (values.length > 0)
      errors.push(
        forbiddenField(`${path}.values`, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"),
      )
  } else errors.push(invalidValue(`${path}.operator`, operator, 'not a valid selector operator'))
  return [
    ...errors,
    ...labelErrors({ [textAt(expression, 'key')]: '' }, `${path}.key`),
    ...values.flatMap((value, i) => labelErrors({ value }, `${path}.values[${i}]`)),
  ]
}

function peerErrors(peer: JsonObject, path: string): FieldError[] {
  const selectors = ['podSelector', 'namespaceSelector'].filter((key) => isObject(peer[key]))
  const errors = selectors.flatMap((key) => selectorErrors(objectAt(peer, key), `${path}.${key}`))
  const { ipBlock } = peer
  if (!isObject(ipBlock)) return selectors.length > 0 ? errors : [requiredField(path, 'must specify a peer')]
  errors.push(...ipBlockErrors(ipBlock, `${path}.ipBlock`))
  if (selectors.length > 0) errors.push(forbiddenField(path, 'may not specify both ipBlock and another peer'))
  return errors
}

function ipBlockErrors(ipBlock: JsonObject, path: string): FieldError[] {
  const invalidCidr = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)'
  const cidr = textAt(ipBlock, 'cidr')
  if (cidr === '') return [requiredField(`${path}.cidr`)]
  const block = parseCidrSloppy(cidr)
  if (block === undefined) return [invalidValue(`${path}.cidr`, cidr, invalidCidr)]
  return textsAt(ipBlock, 'except').flatMap((text, i) => {
    const range = parseCidrSloppy(text)
    if (range === undefined) return invalidValue(`${path}.except[${i}]`, text, invalidCidr)
    const isInside = range.family === block.family && range.first >= block.first && range.last <= block.last
    const isSmaller = range.last - range.first < block.last - block.first
    return isInside && isSmaller ? [] : invalidValue(`${path}.except[${i}]`, text, 'must be a strict subset of `cidr`')
  })
}

function portErrors(entry: JsonObject, path: string): FieldError[] {
  const { protocol, port } = entry
  return [
    typeof protocol === 'string' ? enumErrors(`${path}.protocol`, protocol, ['TCP', 'UDP', 'SCTP']) : [],
    portNumberError(entry, path) ?? [],
    typeof port === 'string'
      ? portNameProblems(port).map((problem) => invalidValue(`${path}.port`, port, problem))
      : [],
  ].flat()
}

function portNumberError({ port, endPort }: JsonObject, path: string): FieldError | undefined {
  if (typeof port === 'number' && !isPort(port)) return invalidValue(`${path}.port`, port, invalidPortMessage)
  if (typeof endPort !== 'number') return undefined
  const invalid = (detail: string): FieldError => invalidValue(`${path}.endPort`, endPort, detail)
  if (typeof port !== 'number')
    return invalid(`may not be specified when \`port\` is ${port === undefined ? 'not specified' : 'non-numeric'}`)
  if (endPort < port) return invalid('must be greater than or equal to `port`')
  return isPort(endPort) ? undefined : invalid(invalidPortMessage)
}
