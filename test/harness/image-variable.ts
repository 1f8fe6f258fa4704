// The environment of a daemon's image, as its Dockerfile sets it.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const thisCheckout = fileURLToPath(new URL('../..', import.meta.url))

export function imageVariable(daemon: string, name: string, checkout = thisCheckout): string | undefined {
  const dockerfile = readFileSync(join(checkout, 'deploy', daemon, 'Dockerfile'), 'utf8')
  const [, quoted, plain] = new RegExp(`^ENV .*\\b${name}=(?:"(.*?)"|(\\S+))`, 'm').exec(dockerfile) ?? []
  return quoted ?? plain
}
