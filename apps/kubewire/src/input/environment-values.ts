// Decides whether a command reads environments of kubewire.yaml (named sets of charts and manifests, such as `prod`),
// and translates an environment into flag values.
import {
  chooseEnvironment,
  declaredPaths,
  type Environment,
  environmentsOf,
  type FileFlags,
  readConfigAt,
  readNearestConfig,
  rejectUnusedHelmOptions,
} from '@kubewire/manifests/internal'
import { UsageError } from '../exit-code.ts'
import type { ClusterFlagValues } from './cluster-flags.ts'

/** The flags that say where objects come from. */
export interface InputSourceFlagValues extends FileFlags, Partial<ClusterFlagValues> {
  /** The name of an environment, or `''` if none was chosen. */
  readonly env: string
  /** Whether to make real connections in a running cluster. */
  readonly probe?: boolean
  /** A file with saved rules, such as the output of iptables-save. */
  readonly rules?: string
}

/**
 * Returns the environments that the command should read. kubewire.yaml is used only if the command line names no input,
 * or if its only `-f` is that file or its directory. Otherwise the result is empty.
 *
 * With `takesAll` and without `--env`, all environments are returned rather than one.
 *
 * @throws ArgumentError (or its subclass UsageError) when a flag cannot apply to the input, or when `--env` is needed
 *   to choose among several environments
 */
export function selectEnvironments(values: InputSourceFlagValues, { takesAll = false } = {}): readonly Environment[] {
  const { env } = values
  const config = selectsOtherInput(values) ? undefined : findConfig(values.filename[0])
  // Reject `--values`, `--set` and `--release` unless `-f` names a Helm chart. kubewire.yaml sets its own values.
  rejectUnusedHelmOptions(values, config ? [] : values.filename)
  if (config !== undefined) return takesAll && env === '' ? environmentsOf(config) : [chooseEnvironment(config, env)]
  if (env !== '') throw new UsageError('--env needs a kubewire.yaml, and no other files or cluster; see kubewire init')
  return []
}

/** Reports whether the command line selects input that cannot be a kubewire.yaml. */
function selectsOtherInput({
  filename,
  kustomize = [],
  context,
  kubeconfig,
  probe,
  rules,
  env,
}: InputSourceFlagValues): boolean {
  if (filename.length > 1 || kustomize.length > 0) return true
  const readsCluster = Boolean(context || kubeconfig || probe)
  const readsOnlySavedRules = Boolean(rules) && !env && !filename[0]
  return readsCluster || readsOnlySavedRules
}

function findConfig(path: string | undefined): ReturnType<typeof readConfigAt> {
  return path === undefined ? readNearestConfig('.') : readConfigAt(path)
}

/**
 * Returns the flag values with the environment's charts and manifests as input. The environment also supplies
 * `--complete` (the files are the whole cluster), `--private`, `--reviewed` and `--cluster-cidr`, unless the user set
 * those flags.
 *
 * @param explicitFlags - the names of the flags that the user set
 */
export function withEnvironmentFlags<T extends object>(
  values: T,
  explicitFlags: ReadonlySet<string>,
  environment: Environment | undefined,
): T {
  if (environment === undefined) return values
  return {
    ...values,
    environment,
    filename: declaredPaths(environment),
    recursive: true,
    ...(!explicitFlags.has('complete') && { complete: environment.complete === true }),
    ...(!explicitFlags.has('private') && { private: environment.private ?? [] }),
    ...(!explicitFlags.has('reviewed') && { reviewed: environment.reviewed ?? [] }),
    ...(!explicitFlags.has('cluster-cidr') && { 'cluster-cidr': environment.networks?.pods ?? [] }),
  }
}
