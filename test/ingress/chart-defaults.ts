// How the chart runs the controller when no value is set. It needs helm.

import { resolve } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { imageVariable } from '../harness/image-variable.ts'
import { mustRun } from '../harness/process.ts'

/** What a release in the namespace `ingress` has. */
export interface ChartDefaults {
  readonly flags: readonly string[]
  readonly settings: { readonly name: string; readonly data: Readonly<Record<string, string>> }
  readonly services: readonly unknown[]
  /** Those of the image. */
  readonly nodeOptions: string
}

/** Renders the chart. */
export async function chartDefaults(): Promise<ChartDefaults> {
  const directory = resolve('deploy/ingress-ts')
  const args = ['template', 'bench', `${directory}/chart`, '--kube-version=1.37.0', '--namespace=ingress']
  const objects = parseAllDocuments(await mustRun({ program: 'helm', args })).map((document) => document.toJS())
  const [deployment, configMap] = ['Deployment', 'ConfigMap'].map((kind) => objects.find((one) => one?.kind === kind))
  const [, ...flags]: readonly string[] = deployment.spec.template.spec.containers[0].args
  return {
    flags: flags.map((flag) => flag.replaceAll('$(POD_NAMESPACE)', 'ingress')),
    settings: { name: configMap.metadata.name, data: configMap.data ?? {} },
    services: objects.filter((one) => one?.kind === 'Service'),
    nodeOptions: imageVariable('ingress-ts', 'NODE_OPTIONS') ?? '',
  }
}
