// Builds Dockerfiles with buildah, and gets the results out of its store. An image is named by its ID.

import { readFileSync } from 'node:fs'
import { provideBaseImage } from './base-images.ts'
import { buildah, commit, withContainer } from './buildah.ts'
import { bash } from './run.ts'

export interface ImageSource {
  readonly dockerfile: string
  readonly context: string
}

/** What an image has beside its files. */
export interface ImageFacts {
  readonly user: string
  readonly entrypoint: readonly string[]
  readonly cmd: readonly string[]
  readonly environment: Readonly<Record<string, string>>
}

interface Inspection {
  readonly OCIv1: { readonly config: { User?: string; Entrypoint?: string[]; Cmd?: string[]; Env?: string[] } }
}

export async function buildImage({ dockerfile, context }: ImageSource): Promise<string> {
  const bases = readFileSync(dockerfile, 'utf8').match(/(?<=^FROM )\S+:\S+/gm) ?? []
  for (const base of bases) await provideBaseImage(base)
  const flags = ['--isolation', 'chroot', '--pull-never', '--layers', '--format', 'docker']
  const log = await buildah('build', ...flags, '--file', dockerfile, context)
  const image = log.slice(log.lastIndexOf('\n') + 1)
  // conda-forge's Node looks for this file below the directory it was installed to, and exits if it may not read there.
  return bases.some((base) => base.startsWith('node:')) ? reconfigure(image, '--env', 'OPENSSL_CONF=/dev/null') : image
}

export async function imageFacts(image: string): Promise<ImageFacts> {
  const { config } = (JSON.parse(await buildah('inspect', '--type', 'image', image)) as Inspection).OCIv1
  return {
    user: config.User || '0:0',
    entrypoint: config.Entrypoint ?? [],
    cmd: config.Cmd ?? [],
    environment: Object.fromEntries((config.Env ?? []).map((pair) => pair.split(/=(.*)/s))),
  }
}

/** Copies the image's root file system into a directory. */
export async function unpackImage(image: string, directory: string): Promise<void> {
  await withContainer(image, async (container) =>
    bash('mkdir -p "$2" && cp -a "$1/." "$2" && chmod 755 "$2"', await buildah('mount', container), directory),
  )
}

/** Writes an archive that `ctr images import` and `docker load` read. */
export async function saveImage(image: string, references: readonly string[], file: string): Promise<void> {
  const [first, ...others] = references
  await buildah('push', '--quiet', image, `docker-archive:${file}:${first}`)
  if (others.length === 0) return
  // buildah writes one name. Of two entries with the same path, readers take the later.
  const addNames = `cd "$(mktemp -d)" && trap 'rm -r "$PWD"' EXIT && tar -xOf "$1" manifest.json > old
    sed "s|\\"RepoTags\\":\\[[^]]*\\]|\\"RepoTags\\":$2|" old > manifest.json && tar -rf "$1" manifest.json`
  await bash(addNames, file, JSON.stringify(references))
}

/** The same files with another entrypoint and command. */
export function withCommand(image: string, entrypoint: readonly string[], cmd: readonly string[]): Promise<string> {
  return reconfigure(image, '--entrypoint', JSON.stringify(entrypoint), '--cmd', cmd.join(' '))
}

/** The same files, labelled as being for another architecture. */
export function withArchitecture(image: string, architecture: string): Promise<string> {
  return reconfigure(image, '--arch', architecture)
}

function reconfigure(image: string, ...flags: readonly string[]): Promise<string> {
  return withContainer(image, async (container) => {
    await buildah('config', ...flags, container)
    return commit(container)
  })
}
