// A copy of a chart that names the images of one registry. Plain Node without dependencies.

import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const deploy = fileURLToPath(new URL('../../deploy', import.meta.url))

/**
 * Writes the chart to `directory/DAEMON`, and returns that path.
 *
 * @param {string} daemon
 * @param {string} directory
 * @param {{ registry: string, tag: string, chartVersion: string, chartName?: string }} release - `registry` is a host and an optional path
 */
export function stageChart(daemon, directory, { registry, tag, chartVersion, chartName = daemon }) {
  const chart = join(directory, daemon)
  cpSync(join(deploy, daemon, 'chart'), chart, { recursive: true, dereference: true })
  /** @type {(path: string, change: (text: string) => string) => void} */
  const edit = (path, change) => writeFileSync(join(chart, path), change(readFileSync(join(chart, path), 'utf8')))

  edit('Chart.yaml', (text) =>
    text
      .replace(/^name: .*/m, `name: ${chartName}`)
      .replace(/^version: .*/m, `version: ${chartVersion}`)
      .replace(/^appVersion: .*/m, `appVersion: "${tag}"`),
  )
  // The objects keep their names and selectors, whatever the chart is called.
  edit('templates/_names.tpl', (text) => text.replaceAll('.Chart.Name', `"${daemon}"`))
  // The ingress chart has the host and the path in separate values, as ingress-nginx's has.
  const [host, ...path] = registry.split('/')
  const placeholders = new Map([
    ['registry.example.org/kubewire', registry],
    ['registry.example.org', host],
    ['kubewire/ingress-ts', [...path, 'ingress-ts'].join('/')],
  ])
  const pattern = new RegExp([...placeholders.keys()].join('|'), 'g')
  for (const file of ['values.yaml', ...readdirSync(join(chart, 'templates')).map((name) => `templates/${name}`)])
    edit(file, (text) => text.replaceAll(pattern, (placeholder) => placeholders.get(placeholder)))
  return chart
}
