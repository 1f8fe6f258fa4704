// The entries of the setting `private`, with which users state that an address is private.

import { quoteFound } from '@kubewire/kube-model'
import { ArgumentError } from '../errors.ts'

/** A class's name may have a prefix, as in `example.com/lan`. */
export const privateEntryPattern: RegExp =
  /^(?:(?:svc|gateway)\/[\w.-]+\/[\w.-]+|(?!(?:svc|gateway)\/)[\w.-]+(?:\/[\w.-]+)?)$/

export const privateEntryForms = 'a class, gateway/NAMESPACE/NAME or svc/NAMESPACE/NAME'

/** Returns the entry for the Ingresses of a class. Those without a class have one that no IngressClass can be named. */
export const classEntry = (className: string): string => className || 'no_class'

/**
 * Returns the entries unchanged.
 *
 * @throws ArgumentError if one is malformed
 */
export function checkPrivateEntries(entries: readonly string[] = []): readonly string[] {
  const malformed = Array.isArray(entries) ? entries.find((one) => !privateEntryPattern.test(one)) : entries
  if (malformed === undefined) return entries
  throw new ArgumentError(`expected private to list ${privateEntryForms}, found ${quoteFound(String(malformed))}`)
}
