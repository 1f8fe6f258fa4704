// Expectations of earlier releases that were wrong, or that quote a message, whose wording is not promised.
// releases.kernel.ts corrects them before it runs those files.
// A result that was right never belongs here: restore the behaviour instead.

/** Replaces the text `was` with `now` in a file of some releases. */
export interface CorrectedResult {
  readonly releases: readonly string[]
  readonly file: string
  readonly was: string
  readonly now: string
  readonly reason: string
}

export const correctedResults: readonly CorrectedResult[] = [
  {
    releases: ['cafb2d5', '4d7ba9f'],
    file: matcherTest('nginx-gen'),
    was: String.raw`/expected backend shop\/coffee, found backend shop\/tea or backend shop\/tea \/cups\n.*location/s`,
    now: "'shop/coffee is not in the input'",
    reason: 'It still throws. A Service that does not exist is now an error, because .not passed on a mistyped name.',
  },
  {
    releases: ['a6ea4c83'],
    file: 'packages/testing/src/in-memory.test.ts',
    was: "'rejected'], 'isComplete']",
    now: "'deploy/b'], 'isComplete']",
    reason: 'That a Service without Pods rejects connections was right in ab71c910, and must not throw.',
  },
  {
    releases: ['a6ea4c83'],
    file: 'packages/testing/src/in-memory.test.ts',
    was: "'NXDOMAIN'],\n    'isComplete'",
    now: "'NOERROR'],\n    'isComplete'",
    reason: 'That a headless Service without Pods has no name was right in ab71c910, and must not throw.',
  },
  reworded(['cafb2d5', '4d7ba9f'], matcherTest('iptables-gen'), 'expected not to land on', 'wanted anything but'),
  reworded(['cafb2d5'], matcherTest('dns-core'), 'got also', 'unexpected'),
  reworded(['cafb2d5'], matcherTest('dns-core'), 'another answer', 'a different answer'),
  reworded(['cafb2d5'], output('names-of-a-service'), 'not its question', 'passes the query on'),
  reworded(['cafb2d5'], output('nginx-of-an-ingress'), 'first expression', 'first regex'),
  reworded(
    ['cafb2d5'],
    output('rules-of-a-service'),
    'gets an address of this machine as its source',
    'is masqueraded',
  ),
  reworded(['cafb2d5'], 'packages/kube-model/README.md', 'document is left out', 'document is skipped'),
  reworded(['cafb2d5'], 'packages/nginx-gen/README.md', ': it is sent as it is, `$` is refused', ''),
  reworded(
    ['cafb2d5'],
    'packages/nginx-gen/README.md',
    'set aside, all others go on',
    'rejected; other Ingresses are not affected',
  ),
]

function reworded(releases: readonly string[], file: string, was: string, now: string): CorrectedResult {
  return { releases, file, was, now, reason: 'The same result in other words.' }
}

function matcherTest(library: string): string {
  return `packages/${library}/src/testing/vitest.test.ts`
}

function output(example: string): string {
  return `examples/${example}/expected.txt`
}
