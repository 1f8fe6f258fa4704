// Tells whether two environments of kubewire.yaml are meant for different stages or clusters.

import { existsSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { parseReleases } from '../gitops/releases.ts'
import { isInside } from '../kustomizations.ts'
import { isDirectory, readFileText } from '../read-file.ts'
import { declaredPaths, type Environment } from './config.ts'
import { areOfDifferentClusters, findStage, fullStageName } from './directory-names.ts'
import { bootstrappedPath } from './propose-environments.ts'

/** Reports whether the names or paths of two environments show that they are not deployed together. */
export function areNamedApart(a: Environment, b: Environment): boolean {
  const [stages, otherStages] = [stagesOf(a), stagesOf(b)]
  if (stages.size > 0 && otherStages.size > 0 && stages.isDisjointFrom(otherStages)) return true
  const ownPathsOf = (own: Environment, other: Environment): readonly (readonly string[])[] => {
    const shared = new Set(pathsOf(other))
    return pathsOf(own).flatMap((path) => (shared.has(path) ? [] : [path.split('/')]))
  }
  return ownPathsOf(a, b).some((path) => ownPathsOf(b, a).some((other) => areOfDifferentClusters(path, other)))
}

/** An environment with what it renders. */
type Rendered = readonly [Environment, Input]

/** Reports whether each environment bootstraps Flux, or both define one Flux Kustomization. */
export function areDifferentFluxClusters(a: Rendered, b: Rendered): boolean {
  const [own, other] = [fluxKustomizationsIn(a), fluxKustomizationsIn(b)]
  const areBootstrapped = [own, other].every((all) => all.some(({ deploysItself }) => deploysItself))
  return areBootstrapped || own.some(({ name }) => other.some((one) => one.name === name))
}

/** Returns the Flux Kustomizations in the files below an environment's sources. */
function fluxKustomizationsIn([environment, { readPaths = [] }]: Rendered): readonly {
  readonly name: string
  readonly deploysItself: boolean
}[] {
  const { root } = environment.config
  const sources = declaredPaths(environment).map((path) => resolve(path))
  return readPaths
    .map((path) => resolve(root, path))
    .filter(
      (file) =>
        /\.ya?ml$/.test(file) &&
        sources.some((source) => isInside(file, source)) &&
        existsSync(file) &&
        !isDirectory(file),
    )
    .flatMap((file) =>
      parseReleases(readFileText(file), file)
        .filter(({ deployer, helm }) => deployer === 'flux' && helm === undefined)
        .map((release) => ({ name: release.name, deploysItself: bootstrappedPath(root, release, file) !== undefined })),
    )
}

const pathsOf = (environment: Environment): readonly string[] =>
  declaredPaths(environment).map((path) => relative(environment.config.root, path).replace(/\.ya?ml$/, ''))

/** A name such as `prod` decides. A name such as `dev-portal` counts only if no path names a stage. */
function stagesOf(environment: Environment): ReadonlySet<string> {
  const named = findStage([environment.name])
  const inPaths = pathsOf(environment).flatMap((path) => findStage(path.split('/')) ?? [])
  const stages = named !== undefined && (named === environment.name || inPaths.length === 0) ? [named] : inPaths
  return new Set(stages.map(fullStageName))
}
