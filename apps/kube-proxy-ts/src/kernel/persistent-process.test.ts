import { setImmediate } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { createPersistentProcess, type PersistentProcess } from './persistent-process.ts'

// A script that prints its PID for `who`, exits with status N for `end N`, stops for `hang`, echoes `# done`, and
// ignores other lines.
const script = `
while IFS= read -r line; do
  case "$line" in
    who) echo $$ ;;
    end*) echo "refused: $line" >&2; exit "\${line#end }" ;;
    hang) kill -STOP $$ ;;
    '# done') echo "$line" ;;
  esac
done`

const shell = (more: { readonly maxInputs?: number; readonly timeoutMs?: number } = {}): PersistentProcess =>
  createPersistentProcess('sh', ['-c', script], { doneLine: '# done', timeoutMs: 60_000, ...more })

async function pidOf(program: PersistentProcess): Promise<number> {
  return Number.parseInt((await program.feed('who\n')).stdout, 10)
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

describe('a long-lived child process', () => {
  it('handles successive inputs in one process, and counts the lines before each', async () => {
    const program = shell()
    const first = await program.feed('who\nother\n')
    const second = await program.feed('who\n')
    expect(first).toMatchObject({ isDone: true, linesBefore: 0, stderr: '' })
    expect(second).toMatchObject({ isDone: true, linesBefore: 3, stdout: first.stdout })
  })

  it('reports its exit status and stderr when it exits, and is restarted by the next input', async () => {
    const program = shell()
    const before = await pidOf(program)
    const result = await program.feed('end 4\n')
    expect(result).toMatchObject({ exitCode: 4, stderr: 'refused: end 4\n', linesBefore: 2 })
    expect(result.isDone).toBeUndefined()
    expect(await pidOf(program)).not.toBe(before)
  })

  it('is restarted after it was killed while idle', async () => {
    const program = shell()
    const before = await pidOf(program)
    process.kill(before, 'SIGKILL')
    while (isAlive(before)) await setImmediate()
    expect(await pidOf(program)).not.toBe(before)
  })

  it('reports the signal when it is killed while handling an input', async () => {
    const program = shell()
    const pid = await pidOf(program)
    const result = program.feed('hang\n')
    process.kill(pid, 'SIGKILL')
    expect(await result).toMatchObject({ exitCode: undefined, signal: 'SIGKILL' })
  })

  it('is replaced after maxInputs inputs', async () => {
    const program = shell({ maxInputs: 2 })
    const pids = [await pidOf(program), await pidOf(program), await pidOf(program)]
    expect(pids[1]).toBe(pids[0])
    expect(pids[2]).not.toBe(pids[0])
  })

  it('is killed at the timeout', async () => {
    await expect(shell({ timeoutMs: 1 }).feed('hang\n')).rejects.toMatchObject({ code: 'KIT_COMMAND_TIMEOUT' })
  })

  it('passes the probe if it echoes doneLine immediately', async () => {
    const program = shell()
    expect(await program.printsDoneLine(60_000)).toBe(true)
    expect(await program.feed('who\n')).toMatchObject({ isDone: true, linesBefore: 1 })
  })

  it.each([
    ['buffers its output until it exits', 'sh', ['-c', 'text=$(cat); echo "$text"'], 50],
    ['exits immediately', 'true', [], 60_000],
    ['is not installed', '/nonexistent/restore', [], 60_000],
  ] as const)('fails the probe if it %s', async (_how, name, args, limitMs) => {
    const program = createPersistentProcess(name, args, { doneLine: '# done', timeoutMs: 60_000 })
    expect(await program.printsDoneLine(limitMs)).toBe(false)
  })

  it('rejects with KIT_COMMAND_MISSING if the program does not exist', async () => {
    const program = createPersistentProcess('/nonexistent/restore', [], { doneLine: '# done', timeoutMs: 60_000 })
    await expect(program.feed('who\n')).rejects.toMatchObject({ code: 'KIT_COMMAND_MISSING' })
    await expect(program.feed('who\n')).rejects.toMatchObject({ code: 'KIT_COMMAND_MISSING' })
  })
})
