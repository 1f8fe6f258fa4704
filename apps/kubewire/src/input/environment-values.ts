// Decides whether a command reads environments of kubewire.yaml (named sets of charts and manifests, such as `prod`),
// and translates an environment into flag values.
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
 * Returns the environments that the command should read. kubewire.yaml is used only if the command line names no input,
 * or if its only `-f` is that file or its directory. Otherwise the result is empty.
 *
 * With `takesAll` and without `--env`, all environments are returned rather than one.
 *
 * @throws ArgumentError when a flag cannot apply, or one of several environments must be chosen
 */
export function chosenEnvironments(values: OriginValues, { takesAll = false } = {}): readonly Environment[] {
  const {
    filename: [path, ...more],
    kustomize = [],
    env,
  } = values
  const namesOtherInput =
    more.length + kustomize.length > 0 ||
    values.context ||
    values.kubeconfig ||
    values.probe ||
    (values.rules && !env && !path)
  const config = namesOtherInput ? undefined : path === undefined ? configAbove('.') : configAt(path)
  checkChartValues(values, config ? [] : values.filename)
  if (config !== undefined) return takesAll && env === '' ? environmentsOf(config) : [chooseEnvironment(config, env)]
  if (env !== '') throw new UsageError('--env needs a kubewire.yaml, and no other files or cluster; see kubewire init')
  return []
}

/**
 * Returns the flag values with the environment's sources as input. Its `complete` setting and Pod CIDRs apply unless
 * their flags were given.
 */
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
