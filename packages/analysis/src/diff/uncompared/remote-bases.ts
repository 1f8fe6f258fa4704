// The version of a kustomization's remote base is part of its URL, so a new version would look like another base.

import type { Skipped } from '../../input/input.ts'

const asSegmentOrRef = /(?<=[^/]\/|[?&]ref=)v?\d+\.\d+(?:\.\d+)?(?=[/&]|$)/g
const inFileName = /(?<=-)v?\d+\.\d+\.\d+(?=\.ya?ml$)/

/** The name by which the two sides' parts are paired. It leaves out a version that is among the part's values. */
export function pairedName({ name, id = name, values }: Skipped): string {
  if (values?.['base.version'] === undefined) return id
  return id.replace(/^\S+/, (url) => url.replaceAll(asSegmentOrRef, 'VERSION').replace(inFileName, 'VERSION'))
}
