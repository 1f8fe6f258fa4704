// Reads the manifests that `kubewire up -f` fills its demo cluster from. follow-input.ts calls it at startup, and again
// whenever the digest of their source files changes.

import { basename, dirname, relative, resolve } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { type KubeObject, keyOf } from '@kubewire/kube-model'
import {
  chooseEnvironment,
  controllerOptionsIn,
  createFileIndex,
  type Environment,
  type FileFlags,
  isDirectory,
  loadFiles,
  loadPaths,
  readConfigAt,
  repositoryRoot,
} from '@kubewire/manifests/internal'

/** The input. `path` is a file, a directory, a kustomization, a chart, or the directory of a kubewire.yaml. */
export interface DemoInput {
  readonly path: string
  /** The environment (a named list of manifest sources) to use from that kubewire.yaml. */
  readonly env?: string
  /** Whether `path` was given with `-k`. */
  readonly isKustomization?: boolean
  readonly helm?: Required<Pick<FileFlags, 'values' | 'set' | 'release'>>
}

/** Reads and renders the input. A directory without manifests gives no objects, rather than an error. */
export function readDemoInput(input: DemoInput): Pick<Input, 'objects' | 'problems' | 'skipped'> {
  if (input.isKustomization) return loadFiles({ filename: [], kustomize: [input.path], recursive: false })
  const environment = resolveEnvironment(input)
  const files = [...createFileIndex(environment.config).findInputFiles(environment)]
  const hasManifests = files.some((file) => /\.(?:ya?ml|json)$/.test(file))
  if (!hasManifests && isDirectory(input.path)) return { objects: [], problems: [] }
  const loaded = loadPaths(input.path, { ...input.helm, ...(input.env && { env: input.env }) }).input
  return { ...loaded, objects: withControllerConfigMap(loaded.objects, environment) }
}

/** Renames the ConfigMap with the environment's controller settings to the one that the demo's ingress-ts watches. */
function withControllerConfigMap(objects: readonly KubeObject[], environment: Environment): readonly KubeObject[] {
  const findConfigMap = (key: string | undefined): KubeObject | undefined =>
    objects.find((object) => object.kind === 'ConfigMap' && keyOf(object) === key)
  const declared = findConfigMap(controllerOptionsIn(environment).configMap)
  if (declared === undefined) return objects
  const renamed = { ...declared, metadata: { namespace: 'ingress-nginx', name: 'ingress-nginx-controller' } }
  const replaced = findConfigMap(keyOf(renamed))
  return [...objects.filter((object) => object !== declared && object !== replaced), renamed]
}

/** Returns a digest of the input's source files, with which to detect that one has changed. */
export function digestOfFiles(input: DemoInput): string {
  const environment = resolveEnvironment(input)
  return createFileIndex(environment.config).environmentDigestOf(environment)
}

/**
 * Returns the selected environment of the kubewire.yaml at `path`. Without that file, it makes up an environment whose
 * only source is `path`. The result is used only to find the source files, which include a kustomization's bases
 * outside the directory.
 */
function resolveEnvironment({ path, env, isKustomization, helm }: DemoInput): Environment {
  const declaredConfig = isKustomization ? undefined : readConfigAt(path)
  if (declaredConfig !== undefined) return chooseEnvironment(declaredConfig, env)
  const directory = dirname(resolve(path))
  const config = {
    directory,
    root: repositoryRoot(isDirectory(path) ? path : directory),
    settings: { environments: {} },
  }
  const valuesFiles = (helm?.values ?? []).map((file) => ({ file: relative(directory, file) }))
  return { name: '', config, sources: [{ directory: basename(resolve(path)) }, ...valuesFiles] }
}
