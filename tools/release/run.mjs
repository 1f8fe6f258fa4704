// Runs the programs of a release. A failure throws. Plain Node without dependencies.

import { execFileSync, spawnSync } from 'node:child_process'

/**
 * Shows the command and its output.
 *
 * @param {string} program
 * @param {readonly string[]} args
 */
export function run(program, args) {
  console.log(`+ ${program} ${args.join(' ')}`)
  execFileSync(program, args, { stdio: ['ignore', 'inherit', 'inherit'] })
}

/**
 * Returns the standard output. An error has the standard error in `stderr`.
 *
 * @param {string} program
 * @param {readonly string[]} args
 */
export function capture(program, args) {
  return execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })
}

/** @param {readonly string[]} programs */
export function requirePrograms(programs) {
  const missing = programs.filter((program) => spawnSync(program, ['--help']).error !== undefined)
  if (missing.length > 0) throw new Error(`install ${missing.join(' and ')} first`)
}
