// What `kubewire init --ci` adds to kubewire.yaml: rule tests of each environment, and the workflow that runs them.

import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import { type Input, lint } from '@kubewire/analysis'
import { currentRules, isRejection, isUnreadable } from '@kubewire/analysis/internal'
import { type Config, controllerOptionsIn, type Environment, severities } from '@kubewire/manifests/internal'
import { Document, visit } from 'yaml'

/** The files by their paths, and what the user should know about them. */
export async function starterFiles(
  { directory, root, settings }: Config,
  rendered: readonly { readonly environment: Environment; readonly input?: Input }[],
): Promise<{ readonly files: ReadonlyMap<string, string>; readonly notes: readonly string[] }> {
  const files = new Map<string, string>()
  const notes: string[] = []
  const { failOn = 'warning', skip = [], baseline } = settings.lint ?? {}
  const failing: readonly string[] = baseline ? [] : severities.slice(0, severities.indexOf(failOn) + 1)
  let passesLint = true
  for (const { environment, input } of rendered) {
    const { name, complete = false } = environment
    if (input === undefined || input.problems.some(isUnreadable)) {
      notes.push(
        `environment ${name} gets no tests, since a part of it cannot be read; kubewire lint --env ${name} names it`,
      )
      passesLint = false
      continue
    }
    const options = { isComplete: complete, ingress: controllerOptionsIn(environment) }
    const { findings, problems } = lint(input, { ...options, skip })
    passesLint &&=
      !problems.some(isRejection) && !findings.some((one) => !one.suppression && failing.includes(one.severity))
    const { gaps, ...lists } = await currentRules(input, options)
    notes.push(...gaps.map((gap) => `in ${name}, not fully tested: ${gap}`))
    const filled = Object.entries(lists).filter(([, { length }]) => length > 0)
    if (filled.length > 0)
      files.set(
        join(directory, 'kubewire-tests', `${encodeURIComponent(name)}.yaml`),
        printScenario({ environment: name, ...Object.fromEntries(filled) }),
      )
  }
  const steps = [
    ...(passesLint ? ['lint -o github'] : []),
    ...(files.size > 0 ? ['test kubewire-tests'] : []),
    'diff HEAD^ HEAD -o markdown | tee -a "$GITHUB_STEP_SUMMARY"',
  ]
  files.set(
    relative('.', join(root, '.github/workflows/kubewire.yml')),
    printWorkflow(steps, relative(root, directory)),
  )
  if (!passesLint)
    notes.push('kubewire lint fails today, so the workflow does not run it; add that step once it passes')
  if (!existsSync(join(root, 'package-lock.json')))
    notes.push(
      'the workflow installs kubewire with npm ci; add it as a development dependency, and commit package-lock.json',
    )
  return { files, notes }
}

/** One line for each assertion. */
function printScenario(content: object): string {
  const document = new Document(content, { aliasDuplicateObjects: false })
  visit(document, {
    Map: (key, node) => {
      node.flow = key !== null
    },
  })
  return `# What held when this file was written. Change a line in the commit that changes it on purpose.\n${document.toString({ lineWidth: 0, flowCollectionPadding: false })}`
}

function printWorkflow(steps: readonly string[], directory: string): string {
  const place = directory && `        working-directory: ${JSON.stringify(directory)}\n`
  return `name: kubewire
on: pull_request
permissions:
  contents: read
defaults:
  run:
    shell: bash # with pipefail
jobs:
  kubewire:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 2}
      - uses: actions/setup-node@v6
        with: {node-version: 24}
      - run: npm ci && echo "$PWD/node_modules/.bin" >> "$GITHUB_PATH"
${steps.map((step) => `      - run: kubewire ${step}\n${place}        if: \${{ !cancelled() }}\n`).join('')}`
}
