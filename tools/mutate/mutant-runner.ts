// The vitest runner of `pnpm test:mutations`. It keeps the modules loaded, and answers the requests of
// `stryker-plugin.mjs`.

import { readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { type RunnerTestCase, TestRunner } from 'vitest'
import { chooseTests, type Kill, type TimedTest } from './choose-tests.ts'
import { type SingleTests, singleTests } from './single-tests.ts'
import { type Coverage, cpuMs, Switches } from './switches.ts'

interface Request {
  /** Without one, every test runs and is timed. */
  readonly mutant?: { readonly id: string; readonly fileName: string; readonly location: { start: { line: number } } }
  /** Whether its code runs while the modules load. */
  readonly isStatic?: boolean
}

type Verdict = { readonly status: 'killed' | 'timeout'; readonly killedBy: readonly string[] } | undefined

const switches = new Switches()
const budgetMs = 1000 * Number(process.env['KUBEWIRE_MUTATE_SECONDS'])
/** Left by the process that timed the tests, for the others. */
const timingsFile = resolve('test-timings.json')
/** A test may replace the global with a fake one. */
const { setTimeout: startTimer, clearTimeout: stopTimer } = globalThis

export default class MutantRunner extends TestRunner {
  async onBeforeCollect(): Promise<void> {
    Object.assign(globalThis, { __stryker__: switches })
    const paths: string[] = JSON.parse(process.env['KUBEWIRE_MUTATE_TESTS'] ?? '[]')
    const judge = new Judge(
      await singleTests(
        this,
        paths.map((path) => resolve(path)),
      ),
    )
    const channel = new BroadcastChannel('kubewire-mutate')
    channel.onmessage = async (event) => {
      const request = (event as { data: Request }).data
      const answer = request.mutant === undefined ? judge.timeTests() : judge.tryMutant(request, request.mutant)
      channel.postMessage(await answer.catch((error: Error) => ({ error: error.stack })))
    }
    channel.postMessage({})
    // Stryker ends the process.
    await new Promise(() => {})
  }
}

class Judge {
  private readonly runner: SingleTests
  private readonly kills = new Map<string, Kill[]>()
  private timings: { readonly tests: readonly TimedTest[]; readonly coverage: Coverage } | undefined
  /** Undefined while the modules are not loaded, or a mutant may have left something in them. */
  private loaded: ReadonlyMap<string, RunnerTestCase> | undefined

  constructor(runner: SingleTests) {
    this.runner = runner
  }

  async timeTests(): Promise<object> {
    this.loaded = await this.runner.load()
    const tests = []
    for (const [id, test] of this.loaded) {
      switches.currentTestId = id
      const before = cpuMs()
      const failureMessage = await this.runner.run(test)
      const ms = cpuMs() - before
      tests.push({ id, name: test.name, ms, timeSpentMs: ms, status: failureMessage ? 1 : 0, failureMessage })
    }
    switches.currentTestId = undefined
    writeFileSync(timingsFile, JSON.stringify({ tests, coverage: switches.mutantCoverage }))
    return { status: 'complete', tests, mutantCoverage: switches.mutantCoverage }
  }

  async tryMutant({ isStatic }: Request, mutant: NonNullable<Request['mutant']>): Promise<object> {
    this.timings ??= JSON.parse(readFileSync(timingsFile, 'utf8')) as NonNullable<Judge['timings']>
    const { tests, coverage } = this.timings
    const kills = this.kills.get(mutant.fileName) ?? []
    const { line } = mutant.location.start
    const covering = tests.filter(({ id }) => coverage.perTest[id]?.[mutant.id] !== undefined)
    let verdict = await this.tryLoaded(mutant.id, chooseTests(covering, line, kills, budgetMs))
    if (verdict === undefined && isStatic)
      verdict = await this.tryFromStart(mutant.id, chooseTests(tests, line, kills, budgetMs))
    this.kills.set(mutant.fileName, [...kills, ...(verdict?.killedBy ?? []).map((test) => ({ test, line }))])
    return { status: 'survived', nrOfTests: covering.length, failureMessage: '', ...verdict }
  }

  /** A test that also fails without the mutant has met what an earlier mutant left behind, so the modules load again. */
  private async tryLoaded(mutant: string, tests: readonly TimedTest[]): Promise<Verdict> {
    if (tests.length === 0) return undefined
    this.loaded ??= await this.runner.load()
    const killersOf = (verdict: Verdict): readonly TimedTest[] =>
      tests.filter(({ id }) => verdict?.killedBy.includes(id))
    let verdict = await this.firstFailure(this.loaded, tests, mutant)
    if ((await this.firstFailure(this.loaded, killersOf(verdict))) === undefined) return verdict
    verdict = await this.firstFailure(await this.runner.load(), tests, mutant)
    this.loaded = await this.runner.load()
    const failure = await this.firstFailure(this.loaded, killersOf(verdict))
    if (failure !== undefined) throw new Error(`the test ${failure.killedBy} fails without a mutant`)
    return verdict
  }

  private async tryFromStart(mutant: string, tests: readonly TimedTest[]): Promise<Verdict> {
    this.loaded = undefined
    switches.switchOn(mutant, this.timings?.coverage.static, Number.POSITIVE_INFINITY)
    const loaded = await this.runner.load().catch(() => undefined)
    switches.activeMutant = undefined
    return loaded === undefined ? { status: 'killed', killedBy: [] } : this.firstFailure(loaded, tests, mutant)
  }

  private async firstFailure(
    loaded: ReadonlyMap<string, RunnerTestCase>,
    tests: readonly TimedTest[],
    mutant?: string,
  ): Promise<Verdict> {
    const endMs = mutant === undefined ? Number.POSITIVE_INFINITY : cpuMs() + 2 * budgetMs
    try {
      for (const { id, ms } of tests) {
        switches.switchOn(mutant, this.timings?.coverage.perTest[id], endMs)
        const test = loaded.get(id)
        const outcome = test && (await within(10_000 + 10 * ms, this.runner.run(test)))
        // A mutant can make the tests slower than they were timed. That is not noticing it.
        if (switches.wasCutShort) break
        if (outcome !== undefined) return { status: outcome === timedOut ? 'timeout' : 'killed', killedBy: [id] }
      }
      return undefined
    } finally {
      switches.activeMutant = undefined
    }
  }
}

const timedOut = Symbol('timed out')

function within<T>(limitMs: number, pending: Promise<T>): Promise<T | typeof timedOut> {
  return new Promise((resolve, reject) => {
    const timer = startTimer(resolve, limitMs, timedOut)
    pending.then(resolve, reject).finally(() => stopTimer(timer))
  })
}
