// Recognizes the source files from which other tools (Jsonnet, CUE, Terraform, cdk8s, …) generate manifests. They are
// not evaluated. find-files.ts records them as skipped, so that a diff can report when they change.
import { relative } from 'node:path'
import type { Skipped } from '@kubewire/analysis'
import { digestOf } from '@kubewire/analysis/internal'
import { readFileText } from './read-file.ts'

interface Language {
  /** Matches the paths of the language's files. */
  readonly names: RegExp
  /** Patterns that must all occur in a file that generates networking objects. */
  readonly markers: readonly RegExp[]
  /**
   * Whether a file commonly takes settings from other files. If so, one file that matches `markers` causes all files of
   * the language to be reported, because any of them may hold a setting such as `public: true`.
   */
  readonly hasImports: boolean
}

const networking = /ingress|route|gateway|network_?polic|LoadBalancer|NodePort|\bService\b/i

const languages: readonly Language[] = [
  // Configuration languages: Jsonnet, CUE, Dhall, Pkl, KCL and Nickel.
  ...[/\.(?:jsonnet|libsonnet)$/, /\.cue$/, /\.dhall$/, /\.pkl$/, /\.k$/, /\.ncl$/].map((names) => ({
    names,
    markers: [networking],
    hasImports: true,
  })),
  {
    names: /\.(?:tf|tfvars)$/,
    markers: [
      /^resource "(?:helm_release|kubectl_manifest|kubernetes_(?:manifest|ingress|network_policy|service(?:_v1)?"))/m,
    ],
    hasImports: true,
  },
  { names: /\.nix$/, markers: [/kubenix|nixidy|kubernetes\.resources|k3s\.manifests/, networking], hasImports: false },
  { names: /\.(?:j2|jinja2?|gotmpl|tmpl|tpl|tftpl|ya?ml\.\w+)$/, markers: [networking], hasImports: false },
  {
    names: /\.(?:[jt]s|py|go|java|cs)$/,
    markers: [/^\s*(?:import|from|using|\} from|"github\.com\/).*(?:cdk8s|pulumi[-_/.]kubernetes)/im, networking],
    hasImports: false,
  },
]

/**
 * Returns a skipped entry, with a digest of the content, for each file that may generate networking objects or hold
 * their settings. The entry's `id` is the path from `root`, by which a diff matches the file across revisions.
 */
export function generatorSources(paths: readonly string[], root: string): readonly Skipped[] {
  return languages.flatMap(({ names, markers, hasImports }) => {
    const files = paths
      .filter((name) => names.test(name))
      .map((name) => {
        const text = readFileText(name)
        const hasMarkers = markers.every((marker) => marker.test(text))
        return { name, hasMarkers, digest: hasMarkers || hasImports ? digestOf(text) : '' }
      })
    const generating = files.filter(({ hasMarkers }) => hasMarkers)
    const reported = hasImports && generating.length > 0 ? files : generating
    return reported.map(
      ({ name, digest }): Skipped => ({ name, id: relative(root, name), reason: 'not-manifest', digest }),
    )
  })
}
