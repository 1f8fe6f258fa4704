// What plain `npm test` runs. `npm test -- --all` adds the rest. The lists follow the CPU time of each file, which every
// run writes to node_modules/.cache/test-logs/cpu.tsv.

/** Names in tools/check/check.mjs. */
export const quickChecks = ['types', 'lint', 'lua', 'imports']

/** Each daemon's main job, on real sockets, the kernel and nginx. */
export const mainJobs = ['test/dns/daemon.kernel.ts', 'test/proxy/daemon.kernel.ts', 'test/ingress/daemon.kernel.ts']

/** Files in test/ that are cheap enough for the quick run. The two kernel files are the unit tests of the Lua code. */
export const cheapIntegrationTests = [
  'test/conformance/ingress/expect.test.ts',
  'test/conformance/ingress/small-parts.test.ts',
  'test/conformance/run-cases.test.ts',
  'test/deploy/query-names.test.ts',
  'test/e2e/e2e.test.ts',
  'test/generated-output/generated-output.test.ts',
  'test/ingress/lua-access.kernel.ts',
  'test/ingress/lua-and-simulator.kernel.ts',
  'test/ingress/lua-manifest.test.ts',
  'test/libraries/previous.test.ts',
  'test/releases/attribute.test.ts',
  'test/soak/fault-log.test.ts',
  'test/soak/resources.test.ts',
  'test/soak/truth.test.ts',
]

/**
 * Unit tests that take more than about 1.5 CPU seconds, with the modules that only they load. A slow property test does
 * not belong here: it takes a smaller sample unless KUBEWIRE_THOROUGH is set. Neither does the only test of a guard.
 */
export const slowUnitTests = [
  'apps/coredns-ts/src/metrics/web-config.test.ts',
  'apps/ingress-ts/src/admission.test.ts',
  'apps/ingress-ts/src/certificates/fake-certificate.test.ts',
  'apps/ingress-ts/src/certificates/webhook-certificate.test.ts',
  'apps/ingress-ts/src/report/mistakes.test.ts',
  'apps/ingress-ts/src/serve.test.ts',
  'apps/kube-proxy-ts/src/main.test.ts',
  'apps/kubewire/src/commands/accept-changes.test.ts',
  'apps/kubewire/src/commands/environments.test.ts',
  'apps/kubewire/src/commands/gitops.test.ts',
  'apps/kubewire/src/commands/lint-rules.test.ts',
  'apps/kubewire/src/commands/repository.test.ts',
  'apps/kubewire/src/input/read-cluster.test.ts',
  'apps/kubewire/src/probe/run-command.test.ts',
  'apps/kubewire/src/up/pods.test.ts',
  'examples/ci/networking.test.ts',
  'packages/analysis/src/compare/compare-ingress.test.ts',
  'packages/analysis/src/compare/compare-proxy.test.ts',
  'packages/analysis/src/diff/access/conversions.test.ts',
  'packages/analysis/src/diff/access/from-outside.test.ts',
  'packages/analysis/src/diff/access/gate.test.ts',
  'packages/analysis/src/diff/access/gateway-protections.test.ts',
  'packages/analysis/src/diff/access/lost-protections.test.ts',
  'packages/analysis/src/diff/access/broken-connections.test.ts',
  'packages/analysis/src/diff/evaluate/simulated-paths.test.ts',
  'packages/analysis/src/diff/diff-all.test.ts',
  'packages/analysis/src/diff/uncompared/fields-to-review.test.ts',
  'packages/analysis/src/diff/uncompared/judged-fields.test.ts',
  'packages/analysis/src/diff/report/print-comment.test.ts',
  'packages/analysis/src/engine/gateway/gateway-checks.test.ts',
  'packages/analysis/src/engine/gateway/http-route-match.test.ts',
  'packages/analysis/src/engine/ingress/ingress-by-nginx.test.ts',
  'packages/analysis/src/explain/isolation.test.ts',
  'packages/analysis/src/explain/explain-auth.test.ts',
  'packages/analysis/src/explain/try-fixes.test.ts',
  'packages/dns-core/src/hot/hot-limits.test.ts',
  'packages/dns-core/src/plugins/forward/isolation.test.ts',
  'packages/dns-core/src/testing/vitest.test.ts',
  'packages/informer/src/client/auth/kubeconfig.test.ts',
  'packages/informer/src/client/transport/dial-trust.test.ts',
  'packages/iptables-gen/src/nftables/flat-layout.test.ts',
  'packages/iptables-gen/src/testing/vitest.test.ts',
  'packages/manifests/src/load-manifests.test.ts',
  'packages/manifests/src/repository/render-repository.test.ts',
  'packages/mini-apiserver/src/controllers/endpoint-slices.test.ts',
  'packages/nginx-gen/src/control/pipeline/pipeline.test.ts',
  'packages/nginx-gen/src/control/quarantine/quarantine.test.ts',
  'packages/nginx-gen/src/control/sync/find-rejected.test.ts',
  'packages/nginx-gen/src/control/sync/synchronizer.test.ts',
  'packages/nginx-gen/src/generate/nginx-conf/gateway-passthrough.test.ts',
  'packages/nginx-gen/src/generate/routing/broken-listeners.test.ts',
  'packages/nginx-gen/src/generate/routing/render-routed.test.ts',
  'packages/nginx-gen/src/generate/routing/acme/solver-paths.test.ts',
  'packages/nginx-gen/src/generate/routing/gateway-entries/target-features.test.ts',
  'packages/nginx-gen/src/read/translate/closed-version.test.ts',
  'packages/nginx-gen/src/read/translate/expanded-size.test.ts',
  'packages/nginx-gen/src/stock/read-input.test.ts',
  'packages/nginx-gen/src/testing/vitest.test.ts',
  'packages/testing/src/in-memory.test.ts',
  'packages/testing/src/load-cluster.test.ts',
  'tools/release/release-script.test.ts',
]

/** Slow property tests that miss the bugs they were written for with a smaller sample. */
export const indivisiblePropertyTests = ['packages/analysis/src/diff/missed-changes.test.ts']

/** @param {string} file */
export function isQuick(file) {
  if (file.startsWith('test/')) return mainJobs.includes(file) || cheapIntegrationTests.includes(file)
  return !slowUnitTests.includes(file) && !indivisiblePropertyTests.includes(file)
}

/** @param {readonly string[]} files - the test files that did not run */
export function describeLeftOut(files) {
  const integrationTests = files.filter((file) => file.startsWith('test/'))
  const directories = [...new Set(files.flatMap((file) => /^test\/([^/]+)\//.exec(file)?.[1] ?? []))].sort()
  return [
    'left out, and run by `npm test -- --all`:',
    `  ${files.length - integrationTests.length} files of slow unit tests`,
    `  ${integrationTests.length} files of integration tests in test/: ${directories.join(', ')}`,
    '  the checks of bundles, tarballs, licences, unused and released exports, generated pages and examples',
  ].join('\n')
}
