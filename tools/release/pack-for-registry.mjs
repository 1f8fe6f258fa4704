// `node tools/release/pack-for-registry.mjs DIRECTORY`, after `pnpm build`: writes the tarballs that the release workflow
// publishes. Plain `pnpm pack` would omit the libraries' CommonJS and joined ES modules.

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { packPackages } from './pack-packages.mjs'

const [directory] = process.argv.slice(2)
if (directory === undefined) throw new Error('usage: pack-for-registry.mjs DIRECTORY')
// `packPackages` would delete its contents.
if (existsSync(directory)) throw new Error(`${directory} already exists`)
await packPackages(resolve(directory), { isForRegistry: true })
