// Which test files of `npm test` may run side by side. Every file is in exactly one stage.

/** These load the machine, or measure what happens within a time. Nothing runs beside them. */
const alone = [
  'test/soak/',
  'test/start.kernel.ts',
  'test/dns/bounds.kernel.ts',
  'test/dns/connections.kernel.ts',
  'test/dns/udp-backends.kernel.ts',
  'test/ingress/reload.kernel.ts',
]

/** These listen only in network namespaces of their own, or not at all. */
const isolated = [
  'test/ingress/',
  'test/proxy/',
  'test/harness/',
  'test/kubectl/',
  'test/deploy/chart',
  'test/deploy/launch.kernel.ts',
  'test/api/kubectl-twice.kernel.ts',
  'test/api/real-clients.kernel.ts',
  'test/start-in-pod.kernel.ts',
]

/** These start first, so that no long file is left to run by itself at the end. */
const longest = [
  'test/proxy/trouble',
  'test/proxy/flat-layout',
  'test/api/',
  'test/proxy/',
  'test/ingress/re',
  'test/ingress/routes',
  'test/conformance/',
  'test/fuzz/',
  'test/',
]

/** Unit tests here may share their modules, as in `pnpm test:quick`. */
const sharing = ['packages/', 'apps/']

/** A unit test with one of these changes or inspects the state of its process. */
const processState = /\bvi\.|\bprocess\.|\bglobalThis\b|\bexpect\.extend\b|\/vitest(?:\.ts)?'/

/**
 * The stages, each with the stages that must have ended before it.
 *
 * @param {{ unit: readonly string[], kernel: readonly string[] }} files - relative to the checkout
 * @param {(file: string) => string} read
 * @param {number} cores
 */
export function planStages({ unit, kernel }, read, cores) {
  const under = (prefixes, file) => prefixes.some((prefix) => file.startsWith(prefix))
  const stageOfUnit = (file) => (under(sharing, file) && !processState.test(read(file)) ? 'libraries' : 'unit')
  const stageOfKernel = (file) => {
    if (under(alone, file)) return 'alone'
    if (file.startsWith('test/packages/')) return 'packages'
    return under(isolated, file) ? 'namespaces' : 'loopback'
  }
  const rank = (file) => [...longest, ''].findIndex((prefix) => file.startsWith(prefix))
  const stage = (name, project, maxWorkers, after) => ({
    name,
    project,
    after,
    maxWorkers,
    // These keep their modules from file to file: importing them takes longer than testing them.
    isolate: name !== 'libraries',
    include: (project === 'unit' ? unit : kernel)
      .filter((file) => (project === 'unit' ? stageOfUnit : stageOfKernel)(file) === name)
      .sort((a, b) => rank(a) - rank(b) || a.localeCompare(b)),
  })
  return [
    stage('libraries', 'unit', cores, []),
    stage('unit', 'unit', cores, ['libraries']),
    // One at a time: packing rebuilds the bundles in the checkout.
    stage('packages', 'kernel', 1, []),
    stage('namespaces', 'kernel', Math.min(cores, 4), ['unit', 'packages']),
    // One at a time: they choose a free port on this machine's loopback, and bind it later.
    stage('loopback', 'kernel', 1, ['unit', 'packages']),
    stage('alone', 'kernel', 1, ['namespaces', 'loopback']),
  ]
}
