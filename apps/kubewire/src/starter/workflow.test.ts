import { expect, it } from 'vitest'
import { describeOutdatedSteps, parseInstallSource, printWorkflow } from './workflow.ts'

const commit = 'a'.repeat(40)
const config = { root: '/repo', directory: '/repo/deploy', settings: { environments: {} } }
const steps = { hasLint: true, hasTests: true }

it.each([`https://git.test/a/kubewire.git#${commit}`, `ssh://git@git.test/kubewire#${commit}`])(
  'installs from %s',
  (source) => {
    expect(printWorkflow(config, steps, parseInstallSource(source))).toContain(
      `npm install --prefix "$RUNNER_TEMP/kubewire" "git+${source}"`,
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
