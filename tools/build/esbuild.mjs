// esbuild with less garbage collection, which takes a third off its CPU time.

import esbuild from 'esbuild'

/**
 * The first call starts esbuild's process. No other Go program may inherit the setting: benchmarks compare defaults.
 *
 * @type {typeof esbuild.build}
 */
export function build(options) {
  if (process.env['GOGC'] !== undefined) return esbuild.build(options)
  process.env['GOGC'] = '400'
  try {
    return esbuild.build(options)
  } finally {
    delete process.env['GOGC']
  }
}
