// A kind cluster that the caller created and will delete. Docker builds the images from the real Dockerfiles.

import type { V1NodeList } from '@kubernetes/client-node'
import { run } from '../../../tools/image/run.ts'
import { familyOf } from './addresses.ts'
import type { Cluster } from './cluster.ts'

export async function connectToKind(kubeconfig: string): Promise<Cluster> {
  const list = JSON.parse(
    await run(['kubectl', '--kubeconfig', kubeconfig, 'get', 'nodes', '-o', 'json']),
  ) as V1NodeList
  const name = kindClusterName(list)
  return {
    kubeconfig,
    nodes: list.items.map(({ metadata }) => metadata?.name ?? ''),
    families: list.items[0]?.spec?.podCIDRs?.map(familyOf) ?? ['IPv4'],
    outside: [],
    onNode: (node) => ['docker', 'exec', '--interactive', node],
    async loadImage({ dockerfile, context }, references) {
      await run(['docker', 'build', '--file', dockerfile, ...references.flatMap((tag) => ['--tag', tag]), context])
      await run(['kind', 'load', 'docker-image', '--name', name, ...references])
    },
  }
}

/** Throws for any other cluster: the scenarios replace its DNS and proxy, and uninstall its Helm releases. */
export function kindClusterName({ items }: V1NodeList): string {
  const names = items.map(({ spec }) => /^kind:\/\/docker\/([^/]+)\//.exec(spec?.providerID ?? '')?.[1])
  if (names[0] === undefined || names.length < 2 || names.includes(undefined))
    throw new Error('--kubeconfig must name a disposable kind cluster with at least two nodes. Nothing was changed.')
  return names[0]
}
