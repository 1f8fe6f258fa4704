// Keys and helpers that the schemas of all scenario files (connections, dns, proxy, ingress) share. A scenario file is
// a YAML test for `kubewire test`: it has Kubernetes objects, and steps that change them or assert on traffic.

import { parseCidr } from '@kubewire/kube-model'
import { privateEntries, reviewedEntries, sequenceOf } from '@kubewire/manifests/internal'
import { ingressFlags } from '@kubewire/nginx-gen/internal'
import * as v from 'valibot'
import { boolean, dropBlankItems, lenientMapping, settingList, settingsByName, text } from './values.ts'

/**
 * Keys for remarks to human readers. They may have any value, and are ignored. `beyondOriginal` marks behaviour that
 * the program that kubewire reimplements (CoreDNS, kube-proxy or ingress-nginx) does not have.
 */
export const remarkKeys = { note: v.unknown(), beyondOriginal: v.unknown() }

/**
 * A Kubernetes object. Only its kind and name are checked here; the libraries that read the object validate the rest.
 */
const manifest = v.looseObject(
  { kind: text, metadata: v.looseObject({ name: text }, 'a name') },
  'a Kubernetes object with kind and metadata',
)

const podCidr = v.pipe(
  text,
  v.check(
    (value) => value.split(',').every((one) => parseCidr(one.trim())),
    'a CIDR, or two with a comma between them',
  ),
)

/** An item without dashes is the value of the flag before it. */
function isControllerArgument(item: string): boolean {
  const [, name] = /^--?([^=]*)/.exec(item) ?? []
  return name === undefined || name === 'gateway-class' || Object.hasOwn(ingressFlags, name)
}

/** The top-level keys that every scenario file may have. */
export const commonFileKeys = {
  ...remarkKeys,
  scenario: v.unknown(),
  about: v.unknown(),
  manifests: v.array(v.string(), 'a list of files and directories'),
  environment: text,
  cluster: dropBlankItems(sequenceOf(manifest)),
  // The settings that the remedy of an undecided answer can name.
  complete: boolean,
  private: privateEntries,
  reviewed: reviewedEntries,
  podCidr,
  flags: v.pipe(
    settingList,
    v.check((items) => items.every(isControllerArgument), 'flags of the ingress controller'),
  ),
  configMap: settingsByName,
}

/**
 * The keys with which a step changes the cluster. A "blank" is an empty value, `false` or `0`. `dropBlankItems` drops
 * blank list items, and `lenientMapping(required, optional)` drops an optional key with an invalid blank value.
 */
export const clusterChangeKeys = {
  apply: dropBlankItems(sequenceOf(manifest)),
  delete: dropBlankItems(sequenceOf(lenientMapping({ kind: text, name: text }, { apiVersion: text, namespace: text }))),
}

/** Reports whether a value contains anything other than `undefined`, empty lists and empty mappings, at any depth. */
export function hasContent(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.values(value).some(hasContent) : value !== undefined
}

/**
 * Wraps the schema of an assertion so that it rejects a value that would compare nothing and so always pass. By
 * default, that is a value without content.
 */
export function nonEmptyAssertion<T>(
  schema: v.GenericSchema<unknown, T>,
  comparesSomething: (value: T) => boolean = hasContent,
): v.GenericSchema<unknown, T> {
  return v.pipe(schema, v.check(comparesSomething, 'something to compare'))
}
