import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { runProgram, startProgram } from '../harness/process.ts'

const program = join(import.meta.dirname, '../../deploy/kube-proxy-ts/go-runner')

function logFile() {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-runner-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(join(directory, 'log'), 'old\n')
  return join(directory, 'log')
}

it.each([
  ['--log-file=FILE --also-stdout', 'out\nerr\n', '', 'out\nerr\n'],
  ['-log-file FILE --also-stdout=false --flush-interval 1s', '', '', 'out\nerr\n'],
  ['--log-file=FILE --also-stdout=true --redirect-stderr=false --', 'out\n', 'err\n', 'out\n'],
  ['--redirect-stderr', 'out\nerr\n', '', ''],
])('go-runner %s', async (flags, stdout, stderr, logged) => {
  const file = logFile()
  const args = [...flags.replace('FILE', file).split(' '), 'sh', '-c', 'echo out; echo err >&2; exit 3']
  expect(await runProgram({ program, args })).toMatchObject({ exitCode: 3, stdout, stderr })
  expect(readFileSync(file, 'utf8')).toBe(`old\n${logged}`)
})

it.each(['SIGTERM', 'SIGINT'])('forwards %s, and keeps the last line and the exit status', async (signal) => {
  const file = logFile()
  const script = `process.on('${signal}', () => { console.log('bye'); process.exit(7) }); setTimeout(() => {}, 60000); console.log('up')`
  const running = startProgram({
    program,
    args: [`--log-file=${file}`, '--also-stdout', process.execPath, '-e', script],
  })
  await running.waitUntil(() => running.output().includes('up'))
  await running.stop(signal, 30_000)
  expect([await running.ended, readFileSync(file, 'utf8')]).toEqual([{ exitCode: 7, signal: null }, 'old\nup\nbye\n'])
})

it.each([[['--nonsense', 'true']], [[]], [['--log-file=/nonexistent/log', 'true']]])('rejects %j', async (args) => {
  const { exitCode, stderr } = await runProgram({ program, args })
  expect([exitCode > 0, stderr]).toEqual([true, expect.stringContaining('go-runner')])
})
