// An nginx worker reports the checks that a session passed as tokens, such as `allowed:<hash of the list>`. Comparing
// them with the tokens of the current rule shows which checks have changed since.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { hashText } from '../../language/encoding/hash.ts'
import type { AddressListName } from '../annotations/address-lists.ts'

/** Returns the token with which an nginx worker reports that it applied an address list: the list's name and a hash. */
export function addressListToken(list: AddressListName, ranges: readonly string[]): string {
  return `${list}:${hashRanges(ranges)}`
}

const hashRanges = memoizeByIdentity((ranges: readonly string[]) => hashText(ranges.join()).slice(0, 16))

/**
 * Returns the token with which an nginx worker reports that it checked the subject of a client certificate against the
 * pattern of the annotation `auth-tls-match-cn`.
 */
export function certificateSubjectToken(pattern: string): string {
  return `subject:${hashText(pattern).slice(0, 16)}`
}
