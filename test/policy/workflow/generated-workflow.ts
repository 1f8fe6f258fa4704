// Runs `init --ci` and the steps of its workflow in this process. Two directories stand in for the two revisions.

import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { runCli } from '../../../apps/kubewire/src/run-cli.ts'

/** Runs a command line, and returns its exit code and what it printed. */
export async function kubewire(...args: string[]) {
  let text = ''
  const write = (part: string): void => {
    text += part
  }
  const code = await runCli(args, {
    writeStdout: write,
    writeStderr: write,
    readStdin: async () => '',
    hasColour: false,
  })
  return { code, text }
}

export function writeFiles(directory: string, files: Record<string, string>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), text)
  }
}

/** Sets up the workflow for the files in `ROOT/old`, and copies the result to `ROOT/new`. */
export async function generateWorkflow(root: string) {
  const [before, after] = [join(root, 'old'), join(root, 'new')]
  mkdirSync(join(before, '.git'), { recursive: true })
  const init = await kubewire('init', before, '--ci', `--install-from=https://example.org/kubewire#${'0'.repeat(40)}`)
  if (init.code !== 0) throw new Error(init.text)
  cpSync(before, after, { recursive: true })
  const workflow = readFileSync(join(before, '.github/workflows/kubewire.yml'), 'utf8')
  const steps = [
    ['lint', '-f', after],
    ['test', join(after, 'kubewire-tests')],
    ['diff', before, after, '--accepted', 'kubewire-accepted.yaml'],
  ].filter(([command]) => workflow.includes(`run: kubewire ${command} `))
  const findFailingStep = async (): Promise<string | undefined> => {
    for (const step of steps) {
      const { code, text } = await kubewire(...step)
      // 1 is a finding, and 3 is input that cannot be read.
      if (![0, 1, 3].includes(code)) throw new Error(text)
      if (code !== 0) return text
    }
    return undefined
  }
  return {
    commands: steps.map(([command]) => command),
    /**
     * Replaces a directory's files, and merges that after `init --accept`. Returns the output of a failing step.
     *
     * @param addedSources - the sources that `diff` must ask for. kubewire.yaml is then written anew.
     */
    async acceptAndMerge(
      directory: string,
      files: Record<string, string>,
      addedSources: readonly string[] = [],
    ): Promise<string | undefined> {
      rmSync(join(after, directory), { recursive: true })
      writeFiles(after, files)
      if (addedSources.length > 0) {
        const { code, text } = await kubewire('diff', before, after)
        const missing = addedSources.find((source) => !new RegExp(`\\{\\w+: ${source}[,}]`).test(text))
        if (code !== 1 || missing !== undefined) return `diff does not ask to list ${missing}: ${text}`
        rmSync(join(after, 'kubewire.yaml'))
        await kubewire('init', after)
      }
      const { code, text } = await kubewire('init', after, '--accept', before)
      const failure = code === 0 ? await findFailingStep() : text
      rmSync(before, { recursive: true })
      cpSync(after, before, { recursive: true })
      return failure
    },
    /** Returns the output of the first step that fails while a file has this text, or is deleted if that is empty. */
    async findFailure(path: string, text: string): Promise<string | undefined> {
      if (text === '') rmSync(join(after, path))
      else writeFileSync(join(after, path), text)
      try {
        return await findFailingStep()
      } finally {
        cpSync(join(before, path), join(after, path))
      }
    },
  }
}
