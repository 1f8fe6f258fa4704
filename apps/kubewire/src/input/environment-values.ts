// When a command line means the environments of kubewire.yaml, and the flags that they stand for.
import {
  checkChartValues,
  chooseEnvironment,
  configAbove,
  configAt,
  declaredPaths,
  type Environment,
  environmentsOf,
  type FileValues,
} from '@kubewire/manifests/internal'
import { UsageError } from '../exit-code.ts'
import type { ClusterValues } from './cluster-flags.ts'

/** The flags that say where objects come from. */
export interface OriginValues extends FileValues, Partial<ClusterValues> {
  readonly env: string
  readonly probe?: boolean
  readonly rules?: string
}

/**
 * None unless the command line names no other input, or names the file or its directory.
 *
 * @throws ArgumentError when a flag cannot apply, or one of several environments must be chosen
 */
export function chosenEnvironments(values: OriginValues, { takesAll = false } = {}): readonly Environment[] {
  const {
    filename: [path, ...more],
    kustomize = [],
    env,
  } = values
  const namesOther =
    more.length + kustomize.length > 0 ||
    values.context ||
    values.kubeconfig ||
    values.probe ||
    (values.rules && !env && !path)
  const config = namesOther ? undefined : path === undefined ? configAbove('.') : configAt(path)
  checkChartValues(values, config ? [] : values.filename)
  if (config !== undefined) return takesAll && env === '' ? environmentsOf(config) : [chooseEnvironment(config, env)]
  if (env !== '') throw new UsageError('--env needs a kubewire.yaml, and no other files or cluster; see kubewire init')
  return []
}

/** The values with those of an environment, where their flags are not given. */
export function inEnvironment<T extends object>(
  values: T,
  given: ReadonlySet<string>,
  environment: Environment | undefined,
): T {
  if (environment === undefined) return values
  return {
    ...values,
    environment,
    filename: declaredPaths(environment),
    recursive: true,
    ...(!given.has('complete') && { complete: environment.complete === true }),
    ...(!given.has('cluster-cidr') && { 'cluster-cidr': environment.networks?.pods ?? [] }),
  }
}
