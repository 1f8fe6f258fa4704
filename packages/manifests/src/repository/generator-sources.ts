// Recognizes the source files from which other tools (Jsonnet, CUE, Terraform, cdk8s, …) generate manifests. They are
// not evaluated. scan-directory.ts records them as skipped, so that a diff can report when they change.
import { relative } from 'node:path'
import type { Skipped } from '@kubewire/analysis'
import { digestOf } from '@kubewire/analysis/internal'
import { readFileText } from '../read-file.ts'

interface Language {
  /** Matches the paths of the language's files. */
  readonly pathPattern: RegExp
  /** Patterns that must all occur in a file that generates networking objects. */
  readonly contentPatterns: readonly RegExp[]
  /**
   * Whether a file commonly takes settings from other files. If so, one file that matches `contentPatterns` causes all
   * files of the language to be reported, because any of them may hold a setting such as `public: true`.
   */
  readonly hasImports: boolean
}

const networkingPattern = /ingress|route|gateway|network_?polic|LoadBalancer|NodePort|\bService\b/i

const languages: readonly Language[] = [
  // Configuration languages: Jsonnet, CUE, Dhall, Pkl, KCL and Nickel.
  ...[/\.(?:jsonnet|libsonnet)$/, /\.cue$/, /\.dhall$/, /\.pkl$/, /\.k$/, /\.ncl$/].map((pathPattern) => ({
    pathPattern,
    contentPatterns: [networkingPattern],
    hasImports: true,
  })),
  {
    pathPattern: /\.(?:tf|tfvars)$/,
    contentPatterns: [
      /^resource "(?:helm_release|kubectl_manifest|kubernetes_(?:manifest|ingress|network_policy|service(?:_v1)?"))/m,
    ],
    hasImports: true,
  },
  {
    pathPattern: /\.nix$/,
    contentPatterns: [/kubenix|nixidy|kubernetes\.resources|k3s\.manifests/, networkingPattern],
    hasImports: false,
  },
  {
    pathPattern: /\.(?:j2|jinja2?|gotmpl|tmpl|tpl|tftpl|ya?ml\.\w+)$/,
    contentPatterns: [networkingPattern],
    hasImports: false,
  },
  {
    pathPattern: /\.(?:[jt]s|py|go|java|cs)$/,
    contentPatterns: [
      /^\s*(?:import|from|using|\} from|"github\.com\/).*(?:cdk8s|pulumi[-_/.]kubernetes)/im,
      networkingPattern,
    ],
    hasImports: false,
  },
]

/**
 * Returns a skipped entry, with a digest of the content, for each file that may generate networking objects or hold
 * their settings. The entry's `id` is the path from `root`, by which a diff matches the file across revisions.
 */
export function findGeneratorSources(
  paths: readonly string[],
  root: string,
  isExcluded: (path: string) => boolean = () => false,
): readonly Skipped[] {
  return languages.flatMap(({ pathPattern, contentPatterns, hasImports }) => {
    const matches = (text: string): boolean => contentPatterns.every((pattern) => pattern.test(text))
    const names = paths.filter((name) => pathPattern.test(name))
    const files = names
      .filter((name) => !isExcluded(name))
      .map((name) => {
        const text = readFileText(name)
        const matchesContent = matches(text)
        return { name, matchesContent, digest: matchesContent || hasImports ? digestOf(text) : '' }
      })
    const generating = files.filter(({ matchesContent }) => matchesContent)
    // The file that generates the objects may be an excluded library, which the others import.
    const hasGenerator = (): boolean =>
      generating.length > 0 || names.some((name) => isExcluded(name) && matches(readFileText(name)))
    const reported = hasImports && files.length > 0 && hasGenerator() ? files : generating
    return reported.map(
      ({ name, digest }): Skipped => ({ name, id: relative(root, name), reason: 'not-manifest', digest }),
    )
  })
}

/** Reports whether a file is in a language whose files import each other. */
export function mayBeImported(path: string): boolean {
  return languages.some(({ pathPattern, hasImports }) => hasImports && pathPattern.test(path))
}

/** Reports whether `findGeneratorSources` reads a file. */
export function mayBeGeneratorSource(path: string): boolean {
  return languages.some(({ pathPattern }) => pathPattern.test(path))
}
