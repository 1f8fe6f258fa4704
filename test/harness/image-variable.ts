// The environment of a daemon's image, as its Dockerfile sets it.

import { readFileSync } from 'node:fs'

export function imageVariable(daemon: string, name: string): string | undefined {
  const dockerfile = readFileSync(new URL(`../../deploy/${daemon}/Dockerfile`, import.meta.url), 'utf8')
  const [, quoted, plain] = new RegExp(`^ENV .*\\b${name}=(?:"(.*?)"|(\\S+))`, 'm').exec(dockerfile) ?? []
  return quoted ?? plain
}
