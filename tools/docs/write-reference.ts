// Writes what is generated from code: `docs/errors.md`, `docs/reference/*.md`, the import table of `docs/ARCHITECTURE.md`,
// the dashboards in `deploy/`. With `--check` it only compares, and exits 1 when a file is stale.

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { printDashboard } from '../dashboards/dashboard.ts'
import { dnsDashboard } from '../dashboards/dns.ts'
import { ingressDashboard } from '../dashboards/ingress.ts'
import { proxyDashboard } from '../dashboards/proxy.ts'
import { printDiffRules } from '../reference/diff-fields.ts'
import { printErrorsPage } from '../reference/errors-page.ts'
import { printFlagsPage } from '../reference/flags-page.ts'
import { helmValuesFiles } from '../reference/helm-values.ts'
import { printArchitecture } from '../reference/import-page.ts'
import { printKnownKeys } from '../reference/known-keys-page.ts'
import { printMetricsPage } from '../reference/metrics-page.ts'
import { printProtocolsPage } from '../reference/protocols-page.ts'
import {
  printAnnotationsPage,
  printLintPage,
  printPluginsPage,
  printSettingsPage,
  printVersionsPage,
} from '../reference/registry-pages.ts'

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))))

/** Path of a page below the repository → its text. */
const pages: ReadonlyMap<string, string | undefined> = new Map([
  ['docs/ARCHITECTURE.md', printArchitecture(readText('docs/ARCHITECTURE.md'))],
  ['docs/reference/diff-rules.md', printDiffRules(readText('docs/reference/diff-rules.md'))],
  ['docs/reference/known-keys.md', printKnownKeys(readText('docs/reference/known-keys.md'))],
  ['docs/errors.md', await printErrorsPage(root)],
  ['docs/reference/dns-plugins.md', await printPluginsPage(root)],
  ['docs/reference/ingress-annotations.md', await printAnnotationsPage(root)],
  ['docs/reference/ingress-settings.md', await printSettingsPage(root)],
  ['docs/reference/ingress-protocols.md', printProtocolsPage()],
  ['docs/reference/flags.md', printFlagsPage()],
  ['docs/reference/metrics.md', printMetricsPage()],
  ['docs/reference/version-changes.md', await printVersionsPage(root)],
  ['docs/reference/lint-rules.md', await printLintPage(root)],
  ['deploy/coredns-ts/chart/files/dashboard.json', printDashboard(dnsDashboard)],
  ['deploy/kube-proxy-ts/chart/files/dashboard.json', printDashboard(proxyDashboard)],
  ['deploy/ingress-ts/chart/files/dashboard.json', printDashboard(ingressDashboard)],
  ...helmValuesFiles(root),
])

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  const isCheck = process.argv.includes('--check')
  const stale = [...pages].filter(([path, text]) => text !== undefined && readText(path) !== text)
  for (const [path, text = ''] of isCheck ? [] : stale) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
  for (const [path] of stale)
    console.log(isCheck ? `${path} is not what the code says: run pnpm run docs` : `wrote ${path}`)
  process.exitCode = isCheck && stale.length > 0 ? 1 : 0
}

function readText(path: string): string {
  return existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8') : ''
}
