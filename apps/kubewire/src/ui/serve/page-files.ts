// Loads the static files of the web UI, which the bundler puts next to the program. `kubewire ui` reads them once, and
// serves no other file.

import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { InputError } from '../../exit-code.ts'

/** A static file. `path` is its URL path. */
export interface PageFile {
  readonly path: string
  readonly contentType: string
  readonly body: string
}

const files = [
  { path: '/', name: 'index.html', contentType: 'text/html; charset=utf-8' },
  { path: '/page.js', name: 'page.js', contentType: 'text/javascript; charset=utf-8' },
  { path: '/worker.js', name: 'worker.js', contentType: 'text/javascript; charset=utf-8' },
  { path: '/page.css', name: 'page.css', contentType: 'text/css; charset=utf-8' },
  { path: '/icon.svg', name: 'icon.svg', contentType: 'image/svg+xml' },
]

// After bundling, this code is either in the main file or in a chunk one directory below it.
const directories = ['./ui/', '../ui/'].map((path) => fileURLToPath(new URL(path, import.meta.url)))

/**
 * Reads all static files of the UI.
 *
 * @throws InputError when the program was not bundled with them
 */
export async function readPageFiles(): Promise<readonly PageFile[]> {
  for (const directory of directories) {
    const bodies = await Promise.all(
      files.map(({ name }) => readFile(`${directory}${name}`, 'utf8').catch(() => undefined)),
    )
    if (bodies.every((body) => body !== undefined)) {
      return files.map(({ path, contentType }, at) => ({ path, contentType, body: bodies[at] ?? '' }))
    }
  }
  throw new InputError(
    `the UI assets are missing from ${directories[0]}; build them with 'node tools/bundle.mjs kubewire'`,
  )
}
