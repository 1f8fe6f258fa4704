// The Chromium of the distribution, headless, driven by playwright-core; nothing is downloaded.

import { spawnSync } from 'node:child_process'
import { type Browser, chromium } from 'playwright-core'

const candidates = [
  process.env['KUBEWIRE_CHROMIUM'] ?? '',
  '/usr/bin/chromium',
  '/usr/bin/chromium-browser',
  '/usr/bin/google-chrome',
]

// Ubuntu's chromium-browser may be a stub that only says how to install the snap.
const executablePath = candidates.find((path) => path !== '' && spawnSync(path, ['--version']).status === 0)

/** Why there is no browser; `undefined` when there is one. */
export const whyNoBrowser: string | undefined =
  executablePath === undefined
    ? 'no Chromium is installed (Debian package chromium, or KUBEWIRE_CHROMIUM names one)'
    : undefined

/** Starts the browser. */
export function startBrowser(flags: readonly string[] = []): Promise<Browser> {
  if (executablePath === undefined) throw new Error(whyNoBrowser)
  // Chromium refuses its own sandbox to root.
  return chromium.launch({ executablePath, args: [...flags, ...(process.getuid?.() === 0 ? ['--no-sandbox'] : [])] })
}
