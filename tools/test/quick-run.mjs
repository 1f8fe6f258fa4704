// What plain `npm test` runs. `npm test -- --all` adds the rest.

/** Names in tools/check/check.mjs. */
export const quickChecks = ['types', 'lint', 'lua', 'imports']

/** Each daemon's main job, on real sockets, the kernel and nginx. */
export const mainJobs = ['test/dns/daemon.kernel.ts', 'test/proxy/daemon.kernel.ts', 'test/ingress/daemon.kernel.ts']

/** The unit tests of Lua code, which need nginx to run it. */
const luaTables = ['test/ingress/lua-access.kernel.ts', 'test/ingress/lua-and-simulator.kernel.ts']

/**
 * The unit tests are beside their code, so they are all that is outside test/.
 *
 * @param {string} file
 */
export function isQuick(file) {
  return !file.startsWith('test/') || mainJobs.includes(file) || luaTables.includes(file)
}

/** @param {readonly string[]} files - the test files that did not run */
export function describeLeftOut(files) {
  const directories = [...new Set(files.flatMap((file) => /^test\/([^/]+)\//.exec(file)?.[1] ?? []))].sort()
  return [
    'left out, and run by `npm test -- --all`:',
    `  ${files.length} files of integration tests in test/: ${directories.join(', ')}`,
    '  the checks of bundles, tarballs, licences, unused and released exports, generated pages and examples',
  ].join('\n')
}
