// Matches the remote bases of kustomizations between the two sides of a diff. The version is part of the URL,
// so an upgrade would otherwise look like one base removed and another added.

import type { Skipped } from '../../input/input.ts'

const versionInSegmentOrRef = /(?<=[^/]\/|[?&]ref=)v?\d+\.\d+(?:\.\d+)?(?=[/&]|$)/g
const versionInFileName = /(?<=-)v?\d+\.\d+\.\d+(?=\.ya?ml$)/

/**
 * Returns the name by which a skipped item is matched with its counterpart on the other side. A remote base has
 * `base.version` among its `values`, which are compared separately. Its name therefore omits the version: `?ref=v1.2`
 * becomes `?ref=VERSION`.
 */
export function nameWithoutVersion({ name, id = name, values }: Skipped): string {
  if (values?.['base.version'] === undefined) return id
  return id.replace(/^\S+/, (url) =>
    url.replaceAll(versionInSegmentOrRef, 'VERSION').replace(versionInFileName, 'VERSION'),
  )
}
