// The ways in which a repository spreads a cluster over files.

import { basename, dirname } from 'node:path'
import { type Fields, fieldsAt, textAt } from '../../releases/fields.ts'

export interface Layout {
  readonly fileOf: (one: Fields) => string
  /** Set if kubewire.yaml lists each application. Returns the source of the application that has this file. */
  readonly sourceOf?: (file: string) => string
  /** Returns the files that deploy a manifest, such as its kustomizations. */
  readonly deploy?: (file: string) => Record<string, string>
  /** Returns an object as that file has it. */
  readonly write?: (one: Fields, file: string) => Fields
}

const kindOf = (one: Fields): string => textAt(one, 'kind').toLowerCase()
const scopeOf = (one: Fields): string => textAt(one, 'metadata.namespace') || 'cluster'
const print = (one: object): string => `---\n${JSON.stringify(one)}\n`
const kustomization = (directory: string, resource: string) => ({
  [`${directory}/kustomization.yaml`]: `resources:\n- ${resource}\n`,
})

/** Another stage in the same namespace. Its policy would hide changes if it were joined with production. */
function openStage(directory: string, namespace: string): Record<string, string> {
  const spec = { podSelector: {}, ingress: [{}] }
  const policy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'open', namespace },
    spec,
  }
  return { ...kustomization(directory, 'open.yaml'), [`${directory}/open.yaml`]: print(policy) }
}

/** An overlay of an application's base, with a ConfigMap that differs in each profile. */
function profile(application: string, size: string): Record<string, string> {
  const directory = `${application}/profiles/${size}/overlays/prod`
  const sizes = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: basename(application) }, data: { size } }
  return {
    [`${directory}/kustomization.yaml`]: 'resources:\n- ../../../../base\n- size.yaml\n',
    [`${directory}/size.yaml`]: print(sizes),
  }
}

const repoURL = 'https://git.example.org/deploy.git'
const applicationSet = {
  apiVersion: 'argoproj.io/v1alpha1',
  kind: 'ApplicationSet',
  metadata: { name: 'apps', namespace: 'argocd' },
  spec: {
    generators: [{ git: { repoURL, directories: [{ path: 'k8s/apps/*' }] } }],
    template: {
      metadata: { name: '{{path.basename}}' },
      spec: {
        source: { repoURL, path: '{{path}}' },
        destination: { name: 'in-cluster', namespace: '{{path.basename}}' },
      },
    },
  },
}

function withoutOwnNamespace(one: Fields, file: string): Fields {
  const own = file.split('/')[2]
  if (own === 'cluster') return one
  const { namespace = 'default', ...metadata } = fieldsAt(one, 'metadata')
  return { ...one, metadata: namespace === own ? metadata : { ...metadata, namespace } }
}

export const layouts: Record<string, Layout> = {
  'by kind': { fileOf: (one) => `k8s/${kindOf(one)}/${scopeOf(one)}.yaml` },
  'by namespace': { fileOf: (one) => `k8s/${scopeOf(one)}/${textAt(one, 'metadata.name')}.yaml` },
  'by component': { fileOf: (one) => `k8s/${scopeOf(one)}/${textAt(one, 'metadata.name')}/all.yaml` },
  'in one directory': { fileOf: (one) => `k8s/${kindOf(one)}.yaml` },
  'with overlays for each application': {
    fileOf: (one) => `k8s/apps/${scopeOf(one)}/base/all.yaml`,
    sourceOf: (file) => `${dirname(dirname(file))}/overlays/prod`,
    deploy: (file) => ({
      ...kustomization(dirname(file), 'all.yaml'),
      ...kustomization(`${dirname(dirname(file))}/overlays/prod`, '../../base'),
      ...openStage(`${dirname(dirname(file))}/overlays/dev`, file.split('/')[2] ?? ''),
    }),
  },
  'by stage': {
    fileOf: (one) => `k8s/envs/prod/${scopeOf(one)}/all.yaml`,
    sourceOf: dirname,
    deploy: (file) => ({
      ...kustomization(dirname(file), 'all.yaml'),
      ...openStage(dirname(file).replace('/prod/', '/dev/'), file.split('/')[3] ?? ''),
    }),
  },
  'with profiles': {
    fileOf: (one) => `k8s/apps/${scopeOf(one)}/base/all.yaml`,
    sourceOf: (file) => `${dirname(dirname(file))}/profiles/small/overlays/prod`,
    deploy: (file) => ({
      ...kustomization(dirname(file), 'all.yaml'),
      ...profile(dirname(dirname(file)), 'small'),
      ...profile(dirname(dirname(file)), 'large'),
    }),
  },
  'with the policies apart': {
    fileOf: (one) =>
      kindOf(one) === 'networkpolicy' ? 'k8s/environments/prod/all.yaml' : `k8s/apps/${scopeOf(one)}/base/all.yaml`,
    sourceOf: (file) => (file.includes('/apps/') ? `${dirname(dirname(file))}/overlays/prod` : dirname(file)),
    deploy: (file) => ({
      ...kustomization(dirname(file), 'all.yaml'),
      ...(file.includes('/apps/') && kustomization(`${dirname(dirname(file))}/overlays/prod`, '../../base')),
      ...openStage('k8s/environments/dev', 'data'),
    }),
  },
  'with an ApplicationSet': {
    fileOf: (one) => `k8s/apps/${scopeOf(one)}/${kindOf(one)}.yaml`,
    sourceOf: dirname,
    deploy: () => ({ 'k8s/argocd/apps.yaml': print(applicationSet) }),
    write: withoutOwnNamespace,
  },
}

/** Returns the manifests. An object is omitted if it or its path is undefined. */
export function printManifests(
  { write = (one) => one }: Layout,
  objects: readonly (Fields | undefined)[],
  paths: readonly (string | undefined)[],
): Record<string, string> {
  const files: Record<string, string> = {}
  for (const [index, one] of objects.entries()) {
    const path = paths[index]
    if (one !== undefined && path !== undefined) files[path] = (files[path] ?? '') + print(write(one, path))
  }
  return files
}

export const withDeployingFiles = ({ deploy }: Layout, manifests: Record<string, string>): Record<string, string> =>
  Object.assign({}, ...Object.keys(manifests).map((file) => deploy?.(file)), manifests)

/** A `kubectl kustomize` for these layouts, which only list resources. kubectl takes 20 times as long to start. */
export const kubectlScript = `#!/bin/sh
build() {
  while read -r dash entry; do
    [ "$dash" = - ] || continue
    if [ -d "$1/$entry" ]; then build "$1/$entry"; else cat "$1/$entry"; fi || exit
  done < "$1/kustomization.yaml"
}
for directory; do :; done
build "$directory"
`
