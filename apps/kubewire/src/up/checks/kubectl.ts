// The checks of `kubewire up` that run kubectl against the demo's API server. They are skipped if kubectl is not
// installed.

import { join } from 'node:path'
import type { DemoContext } from '../context.ts'
import type { DemoCheck } from './check.ts'

export const kubectlChecks: readonly DemoCheck[] = [
  kubectlCheck(
    'kubectl lists the Services',
    ['get', 'services', '-n', 'shop', '-o', 'name'],
    /^service\/archive\n[\s\S]*service\/tea\n/,
  ),
  kubectlCheck(
    'kubectl shows a table',
    ['get', 'ingress', 'front', '-n', 'shop'],
    /^NAME +CLASS +HOSTS +ADDRESS +PORTS +AGE\nfront +nginx +shop\.example\.org/,
    true,
  ),
  kubectlCheck('kubectl explain works', ['explain', 'service.spec.clusterIP'], /^KIND: +Service/),
]

/**
 * Creates a check of kubectl's output. `isInTour` also lists it among the commands to try that `kubewire up` prints.
 */
function kubectlCheck(name: string, args: readonly string[], expected: RegExp, isInTour = false): DemoCheck {
  const command = (context: DemoContext): readonly [string, ...string[]] => [
    'kubectl',
    '--kubeconfig',
    join(context.layout.stateDirectory, 'kubeconfig'),
    ...args,
  ]
  return {
    name,
    expected,
    isInTour,
    describeAction: (context) => command(context).join(' '),
    perform: async (context) => {
      const { stdout, stderr } = await context.runOnHost(command(context))
      return stdout.trim() || stderr.trim()
    },
    skipReason: async (context) => {
      const versionResult = await context.runOnHost(['kubectl', 'version', '--client']).catch(() => undefined)
      return versionResult?.exitCode === 0 ? undefined : 'kubectl is not installed'
    },
  }
}
