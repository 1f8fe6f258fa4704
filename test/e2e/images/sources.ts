// The images of an e2e run, and what each is built from.

import { join } from 'node:path'
import type { ImageSource } from '../../../tools/image/build-image.ts'
import { cached } from '../../../tools/image/cache.ts'
import { bash } from '../../../tools/image/run.ts'
import { repository } from '../programs.ts'

export const daemons = ['coredns-ts', 'kube-proxy-ts', 'ingress-ts'] as const
export type Daemon = (typeof daemons)[number]

/** Not the charts' default, so a guide that forgets to set the image fails. */
export const registry = 'registry.test/kubewire'
export const toolboxImage = 'registry.test/toolbox:1'

/** `current` and `next` are both this checkout. Any other tag is the Git name of a release. */
export const imageOf = (daemon: Daemon, tag = 'current'): string => `${registry}/${daemon}:${tag}`

/** The image of `NAME.Dockerfile` in this directory. */
export function testImage(name: string, context: string = import.meta.dirname): ImageSource {
  return { dockerfile: join(import.meta.dirname, `${name}.Dockerfile`), context }
}

export function daemonImage(daemon: Daemon, checkout: string = repository): ImageSource {
  return { dockerfile: join(checkout, 'deploy', daemon, 'Dockerfile'), context: checkout }
}

/** The files of a release. Needs the Git history. */
export function releasedCheckout(release: string): Promise<string> {
  const script = 'git -C "$1" archive "$2" | tar -x -C "$3"'
  return cached('source', [release], (directory) => bash(script, repository, release, directory))
}
