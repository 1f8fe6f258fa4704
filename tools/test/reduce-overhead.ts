// Tunes Node and Go programs for tests, which are short and run a lot of code a few times each. Importing this applies it.
// Benchmarks and the `timed` stage keep the defaults.

import tls from 'node:tls'
import { setFlagsFromString } from 'node:v8'

if (process.env['VITEST'] !== undefined && process.env['KUBEWIRE_STAGE_NAME'] !== 'timed') {
  // By default, Node 20 spends up to a third of a test's CPU time in the optimizing compiler. With these flags it optimizes only
  // functions that are five times as hot, and inlines less. Later versions of V8 have no `--interrupt-budget`.
  if (process.versions.node.startsWith('20.')) {
    setFlagsFromString('--interrupt-budget=350000')
    setFlagsFromString('--max-inlined-bytecode-size-cumulative=100')
  }
  // Some builds of Node prefer P-384, whose handshakes take three times as long.
  tls.DEFAULT_ECDH_CURVE = 'X25519:P-256:P-384:P-521:X448'
  // Less garbage collection in kube-apiserver, etcd, kubectl and helm.
  process.env['GOGC'] ??= '400'
}
