// The files that an environment may be rendered from, found without rendering it. One too many costs time; one too few
// would hide a change. They say what to render again, and never what was compared.

import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { overrideFiles } from './argo-overrides.ts'
import { absentDependencies } from './chart-dependencies.ts'
import { type Config, declaredPaths, type Environment } from './config.ts'
import { stringsOf } from './fields.ts'
import { isInside, type Kustomization } from './kustomizations.ts'
import { createKustomizer } from './kustomizer.ts'
import { isChart, isDirectory, memoized, readFileText } from './read-file.ts'
import { releasesIn } from './releases.ts'
import { type UnreadFile, unreadFiles } from './unread-files.ts'
import { createWorkspace } from './workspace.ts'

/** The files of one copy of a repository. Each is read once. */
export interface FileIndex {
  /** Absolute paths. */
  filesOf(environment: Environment): ReadonlySet<string>
  /** Equal for two copies only if the environment renders alike in both. */
  digestOf(environment: Environment): string
  /** Of one file, by its path from the root; `undefined` if it does not exist. */
  hashOf(id: string): string | undefined
  /** The YAML files that rendering did not read, given the `readPaths` of the inputs. */
  unread(readPaths: readonly string[], isWanted: (id: string) => boolean): readonly UnreadFile[]
}

/** Reads nothing until it is asked. */
export function indexFiles(config: Config): FileIndex {
  const { root } = config
  // It renders nothing, so its workspace stays empty.
  const kustomizer = createKustomizer(createWorkspace(), root, false)
  const textAt = memoized((file) => readFileSync(file, 'latin1'))
  const hashAt = memoized((file) => createHash('sha256').update(textAt(file), 'latin1').digest('hex'))
  const below = memoized((path) => linkedFiles(path, []))
  const pathsIn = memoized((file) => namedPaths(readFileText(file), file))
  const filesOf = (environment: Environment): ReadonlySet<string> => {
    const files = new Set<string>()
    const paths = new Set<string>()
    const add = (path: string): void => {
      if (paths.has(path) || !existsSync(path)) return
      paths.add(path)
      const isKustomization = isDirectory(path) && kustomizer.at(path) !== undefined
      for (const one of isKustomization ? [...kustomizer.pathsOf(path), ...overrideFiles(path)] : []) add(one)
      if (isKustomization && !isChart(path) && !hasPlugins(kustomizer.at(path))) return
      for (const file of below(path)) {
        files.add(file)
        if (/^(?:kustomization\.ya?ml|Kustomization)$/.test(basename(file))) add(dirname(file))
        if (basename(file) === 'Chart.yaml')
          for (const one of absentDependencies(dirname(file), root)) add(one.path ?? file)
      }
    }
    for (const path of declaredPaths(environment)) add(resolve(path))
    const isYaml = (file: string): boolean => /\.(?:ya?ml|json|tpl)$/.test(file)
    if (![...files].some((file) => isYaml(file) && holdsRelease.test(textAt(file)))) return files
    add(join(root, '.sourceignore'))
    for (let known = 0; known < files.size; ) {
      known = files.size
      const named = [...files].filter(isYaml).map(pathsIn)
      if (named.some(({ isComputed }) => isComputed)) return new Set([...files, ...below(root)])
      const words = [...new Set(named.flatMap(({ words }) => words))]
      const sources = words.map((word) => join(root, word)).filter((path) => isInside(path, root))
      // Components and values files count from the source.
      const beside = sources
        .filter(isDirectory)
        .flatMap((source) => named.flatMap(({ relatives }) => relatives).map((word) => resolve(source, word)))
      for (const path of [...sources, ...beside]) if (isInside(path, root)) add(resolve(path))
    }
    return files
  }
  return {
    filesOf,
    hashOf: (id) => (existsSync(join(root, id)) ? hashAt(join(root, id)) : undefined),
    digestOf: (environment) => {
      const { config: _, ...declared } = environment
      const files = [...filesOf(environment)].sort().map((file) => [relative(root, file), hashAt(file)])
      return createHash('sha256')
        .update(JSON.stringify([declared, config.settings.exclude ?? [], files]))
        .digest('hex')
    },
    unread: (readPaths, isWanted) => {
      const named = new Set(readPaths.map((path) => resolve(root, path)))
      return unreadFiles(config, { used: new Set([...named].flatMap(below)), named }, textAt, isWanted)
    },
  }
}

const holdsRelease = /(?:kustomize|helm)\.toolkit\.fluxcd\.io\/v|\bkind"?: *["']?Application\b/

/** The configuration of a plugin may name any file next to it. */
function hasPlugins(kustomization: Kustomization | undefined): boolean {
  return (kustomization?.fields['generators'] ?? kustomization?.fields['transformers']) !== undefined
}

/** What may be the source of a release, in the release or in a patch for it. */
function namedPaths(
  text: string,
  file: string,
): { readonly words: readonly string[]; readonly relatives: readonly string[]; readonly isComputed: boolean } {
  const isRelease = holdsRelease.test(text) && !/^kind: CustomResourceDefinition/m.test(text)
  const isPatch =
    /spec[/.](?:path|chart|sources?|components)\b/.test(text) && !/^kind: CustomResourceDefinition/m.test(text)
  const releases = isRelease ? releasesIn(text, file) : []
  const exact = releases.flatMap(({ path, helm }) => [path ?? [], helm?.files ?? []].flat())
  const loose = [
    ...text.matchAll(
      /\b(?:path|chart|value)[\\"]*: *[\\"']*([\w./-]*\w[\w./-]*)|(?:\$\w+\/)?((?<![\w./-])[\w./-]+\.ya?ml)/g,
    ),
  ].map(([, word, name]) => word ?? name ?? '')
  const components = releases.flatMap(({ edits }) => stringsOf(edits?.['components']))
  return {
    words: [...exact, ...loose.filter((word) => !/kustomization\.ya?ml$/.test(word))],
    relatives: [
      ...components,
      ...((isRelease || isPatch) && !/kustomization\.ya?ml$/.test(file) ? (text.match(/\.\.\/[\w./-]+/g) ?? []) : []),
    ],
    isComputed:
      (isRelease && file.includes('/templates/')) ||
      [...exact, ...components].some((path) => path.includes('$')) ||
      (isPatch && /\$\{|fieldPaths|\/spec\/(?:components|\S*valueFiles)/.test(text)),
  }
}

/** As `filesAt`, but through links, as helm reads a chart. */
function linkedFiles(path: string, above: readonly string[]): readonly string[] {
  if (!isDirectory(path)) return existsSync(path) && statSync(path).isFile() ? [path] : []
  const real = realpathSync(path)
  if (above.some((one) => isInside(one, real))) return []
  return readdirSync(path)
    .filter((name) => name !== '.git' && name !== 'node_modules')
    .flatMap((name) => linkedFiles(join(path, name), [...above, real]))
}
