// Gets several versions of Node from conda-forge. test/node-versions runs each daemon's main job on them.

import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { cache, installFromConda } from './upstream-programs.mjs'

const majors = [20, 24, 26]

/** @param {number} major */
export function nodeProgram(major) {
  return join(cache, `node-${major}/bin/node`)
}

/** The major versions that are not installed. */
export function missingNodes() {
  return majors.filter((major) => !existsSync(nodeProgram(major)))
}

/** Starts the downloads at once. */
export async function provideNodes() {
  const missing = missingNodes()
  if (missing.length > 0) console.log(`getting Node ${missing.join(', ')} with micromamba, into ${cache}`)
  await Promise.all(missing.map((major) => installFromConda(dirname(dirname(nodeProgram(major))), [`nodejs=${major}`])))
}
