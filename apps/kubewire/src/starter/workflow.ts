// The GitHub workflow of `init --ci`. It runs a copy of the command line in the repository, or builds one from git.

import { join, relative } from 'node:path'
import type { Config } from '@kubewire/manifests/internal'
import { UsageError } from '../exit-code.ts'
import { defaultAcceptedFile } from '../input/accepted-file.ts'

/** From the root of the repository. */
export const workflowPath = '.github/workflows/kubewire.yml'
/** Under `.github`, so that one CODEOWNERS rule covers the workflow and what it runs. */
export const copyPath = '.github/kubewire'

/** Which of the optional steps the workflow has. */
export interface Steps {
  readonly hasLint: boolean
  readonly hasTests: boolean
}

/**
 * The argument of `npm install` for `URL#COMMIT`. Only a full commit ID pins what runs, and npm would look anything but a
 * URL up in its registry.
 *
 * @throws UsageError for any other form, and for a URL with a password
 */
export function gitPackageOf(source: string): string {
  const [, url] =
    /^(?:git\+)?((?:https:\/\/|ssh:\/\/(?:[\w-]+@)?|file:\/\/)[\w.:/~%+-]+#[0-9a-f]{40})$/.exec(source) ?? []
  if (url === undefined)
    throw new UsageError(
      'expected --install-from URL#COMMIT: an https, ssh or file URL without credentials, and a full commit ID',
    )
  return `git+${url}`
}

function commandsOf({ settings }: Config, { hasLint, hasTests }: Steps): readonly string[] {
  const accepted = settings.diff?.accepted === undefined ? ` --accepted ${defaultAcceptedFile}` : ''
  return [
    ...(hasLint ? ['lint -o github'] : []),
    ...(hasTests ? ['test kubewire-tests'] : []),
    `diff HEAD^ HEAD${accepted} -o markdown | tee -a "$GITHUB_STEP_SUMMARY"`,
  ]
}

/** @param gitPackage - from `gitPackageOf`; without it, the workflow runs the copy at `copyPath` */
export function printWorkflow(config: Config, steps: Steps, gitPackage: string | undefined): string {
  const { root, directory } = config
  const inner = relative(root, directory)
  const workingDirectory = inner && `        working-directory: ${JSON.stringify(inner)}\n`
  const program = gitPackage ? 'kubewire' : `node ${relative(directory, join(root, copyPath, 'main.js'))}`
  const install = `      - run: npm install --prefix "$RUNNER_TEMP/kubewire" "${gitPackage}" && echo "$RUNNER_TEMP/kubewire/node_modules/.bin" >> "$GITHUB_PATH"\n`
  const runs = commandsOf(config, steps).map(
    (command) => `      - run: ${program} ${command}\n${workingDirectory}        if: \${{ !cancelled() }}\n`,
  )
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
        with: {node-version: 24, package-manager-cache: false}
${gitPackage ? install : ''}${runs.join('')}`
}

/** What an existing workflow lacks, or has in excess. Teams edit theirs, so only the commands are looked for. */
export function workflowGaps(
  text: string,
  { settings }: Config,
  steps: Steps,
  gitPackage: string | undefined,
): readonly string[] {
  const runs = (command: string): boolean => new RegExp(`^[^#\\n]*(?:kubewire|main\\.js) ${command}`, 'm').test(text)
  return [
    ...(gitPackage && !text.includes(gitPackage) ? [`it does not install ${gitPackage}`] : []),
    ...(steps.hasLint && !runs('lint') ? ['it does not run kubewire lint, which passes now'] : []),
    ...(steps.hasTests && !runs('test') ? ['it does not run kubewire test kubewire-tests'] : []),
    ...(!steps.hasTests && runs('test kubewire-tests') ? ['it runs kubewire test, but there are no tests'] : []),
    ...(settings.diff?.accepted === undefined && !runs('diff .*--accepted')
      ? [`it does not run kubewire diff with --accepted ${defaultAcceptedFile}`]
      : []),
  ]
}
