import { expect, it } from 'vitest'
import { describeOutdatedSteps, parseInstallSource, printWorkflow, stepAllowsDownloads } from './workflow.ts'

const commit = 'a'.repeat(40)
const config = { root: '/repo', directory: '/repo/deploy', settings: { environments: {} } }
const steps = { hasLint: true, hasTests: true }

it.each([`https://git.test/a/kubewire.git#${commit}`, `ssh://git@git.test/kubewire#${commit}`])(
  'installs from %s',
  (source) => {
    expect(printWorkflow(config, steps, parseInstallSource(source))).toContain(
      `npm install --allow-git=root --prefix "$RUNNER_TEMP/kubewire" "git+${source}"`,
    )
  },
)

it.each([
  'kubewire',
  `kubewire#${commit}`,
  'https://git.test/k#main',
  `https://a:b@git.test/k#${commit}`,
  `https://git.test/$(id)#${commit}`,
])('rejects the source %s', (source) => expect(() => parseInstallSource(source)).toThrow('URL#COMMIT'))

it('finds the copy of the command line from a subdirectory', () => {
  expect(printWorkflow(config, steps, undefined)).toMatch(
    /node \.\.\/\.github\/kubewire\/main\.js lint.*\n +working-directory: "deploy"/,
  )
})

it('names a step that a kept workflow lacks, and nothing for a current one', () => {
  const text = printWorkflow(config, { ...steps, hasTests: false }, undefined)
  expect(describeOutdatedSteps(text, config, steps, undefined)).toEqual([
    'it does not run kubewire test kubewire-tests',
  ])
  expect(describeOutdatedSteps(text, config, { ...steps, hasTests: false }, undefined)).toEqual([])
})

it.each([
  ['node-version: 24', '24'],
  ["node-version: '22.x'", '22'],
  ['node-version: v24.21.0', '24.21'],
  ['node-version: 26.8', '26.8'],
  ['node-version: 26.9', undefined],
  ['node-version: "26.10.0"', undefined],
  ['node-version: 26.x', undefined],
  ['node-version: 27.0', undefined],
  ['node-version: lts/*', undefined],
  ['node-version: 26, # node-version: 24\n', undefined],
])('for a kept workflow with %j, names the older Node %s', (setting, version) => {
  const text = printWorkflow(config, steps, undefined).replace('node-version: 26', setting)
  expect(describeOutdatedSteps(text, config, steps, undefined)).toEqual(
    version === undefined ? [] : [`it sets up Node ${version}, so change node-version to 26`],
  )
})

it('passes --allow-downloads to each command that downloads, and names a kept workflow that lacks it', () => {
  const downloading = { ...steps, downloads: { test: true, diff: true } }
  const text = printWorkflow(config, downloading, undefined)
  expect(text.match(/.*--allow-downloads/g)).toEqual([
    expect.stringContaining('main.js test '),
    expect.stringContaining('main.js diff '),
  ])
  expect(describeOutdatedSteps(text, config, downloading, undefined)).toEqual([])
  expect(describeOutdatedSteps(printWorkflow(config, steps, undefined), config, downloading, undefined)).toEqual([
    'it does not run kubewire test with --allow-downloads',
    'it does not run kubewire diff with --allow-downloads',
  ])
})

it.each([
  ['- run: kubewire diff a b --allow-downloads', true],
  ['- run: kubewire diff a b --allow-downloads=true -o markdown', true],
  ['- run: |\n    kubewire diff a b \\\r\n      --allow-downloads', true],
  ['- run: >\n    kubewire diff a b\n    --allow-downloads', true],
  ['- run: kubewire diff a b --allow-downloads=false', false],
  ['- run: kubewire diff a b # --allow-downloads', false],
  ['# - run: kubewire diff a b --allow-downloads', undefined],
  ['- run: kubewire diff a b && kubewire test --allow-downloads', false],
  ['- run: kubewire diff a b\n- run: kubewire lint --allow-downloads', false],
])('in %j, diff downloads: %s', (text, allows) => expect(stepAllowsDownloads(text, 'diff')).toBe(allows))
