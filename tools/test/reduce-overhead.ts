// Tunes V8 and Go programs for tests, which are short and run a lot of code a few times each. Importing this applies it.
// Benchmarks and the `timed` stage keep the defaults.

import { setFlagsFromString } from 'node:v8'

if (process.env['VITEST'] !== undefined && process.env['KUBEWIRE_STAGE_NAME'] !== 'timed') {
  // By default, Node 20 spends a third of a test's CPU time in the optimizing compiler. With these flags it optimizes only
  // functions that are ten times as hot, and inlines less. Later versions of V8 have no `--interrupt-budget`.
  if (process.versions.node.startsWith('20.')) {
    setFlagsFromString('--interrupt-budget=700000')
    setFlagsFromString('--max-inlined-bytecode-size-cumulative=100')
  }
  // Less garbage collection in kube-apiserver, etcd, kubectl and helm.
  process.env['GOGC'] ??= '400'
}
