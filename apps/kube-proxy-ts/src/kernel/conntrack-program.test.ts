import { runCommand } from '@kubewire/daemon-kit'
import { describe, expect, it } from 'vitest'
import { createConntrackProgram, parseConntrack } from './conntrack-program.ts'

describe('a listing of conntrack', () => {
  it('gives who sent where and who answers, for both families', () => {
    const text = [
      'ipv4     2 udp      17 25 src=203.0.113.9 dst=10.96.0.10 sport=4000 dport=53 src=10.244.1.5 dst=203.0.113.9 sport=5353 dport=4000 [ASSURED] mark=0 use=1',
      'ipv6     10 udp      17 29 src=2001:db8::9 dst=fd00:96:0:0::10 sport=1 dport=53 [UNREPLIED] src=fd00:96::10 dst=2001:db8::9 sport=53 dport=1 mark=0 use=1',
      'conntrack v1.4.7 (conntrack-tools): 2 flow entries have been shown.',
    ].join('\n')
    expect(parseConntrack(text)).toEqual([
      {
        protocol: 'udp',
        source: '203.0.113.9',
        sourcePort: 4000,
        destination: '10.96.0.10',
        destinationPort: 53,
        replySource: '10.244.1.5',
        replySourcePort: 5353,
      },
      {
        protocol: 'udp',
        source: '2001:db8::9',
        sourcePort: 1,
        destination: 'fd00:96::10',
        destinationPort: 53,
        replySource: 'fd00:96::10',
        replySourcePort: 53,
      },
    ])
  })
})

describe('a dump that the kernel interrupts', () => {
  const line =
    'ipv4     2 udp      17 25 src=203.0.113.9 dst=10.96.0.10 sport=4000 dport=53 src=10.244.1.5 dst=203.0.113.9 sport=53 dport=4000 mark=0 use=1'
  const interrupted = {
    exitCode: 1,
    signal: undefined,
    stdout: '',
    stderr: 'Operation failed: Interrupted system call',
  }
  const listAfter = async (interruptions: number, partial = '') => {
    let calls = 0
    const conntrack = createConntrackProgram(async (_args, { onOutputLine }) => {
      calls += 1
      onOutputLine(calls <= interruptions ? partial : line)
      if (calls <= interruptions) return interrupted
      return { exitCode: 0, signal: undefined, stdout: '', stderr: '' }
    })
    return { flows: await conntrack.list(4, () => true), calls }
  }

  it.each([
    ['is not repeated when there was none', 0, '', 1, 1],
    ['is repeated', 2, '', 1, 3],
    ['gives what could be read when it never ends well', 9, line, 1, 5],
    ['gives nothing when nothing could be read', 9, '', 0, 5],
  ])('%s', async (_what, interruptions, partial, flows, calls) => {
    const found = await listAfter(interruptions, partial)
    expect([found.flows.length, found.calls]).toEqual([flows, calls])
  })
})

it.each([
  ['one command when every flow of a destination is stale', 0, [''], 201],
  [
    'a few commands a round when some are not',
    1,
    [1, 2, 3, 4].map((n) => ` --reply-src 10.244.2.${n} --reply-port-src 53`),
    5,
  ],
])('serves the small Service first, and 200 endpoints with %s', async (_name, good, filters, deleted) => {
  const line = (to, from) =>
    `ipv4 2 udp 17 25 src=10.0.0.9 dst=${to} sport=9 dport=53 src=${from} dst=10.0.0.9 sport=53 dport=9`
  const lines = [
    ...Array.from({ length: 200 }, (_, n) => line('10.96.0.20', `10.244.2.${n}`)),
    line('10.96.0.10', '10.244.1.5'),
  ]
  const commands: string[] = []
  const conntrack = createConntrackProgram(async (args, { onOutputLine }) => {
    if (args[0] === '-L') for (const one of lines) onOutputLine(one)
    else commands.push(args.join(' '))
    return { exitCode: 0, signal: undefined, stdout: '', stderr: '' }
  })
  const stale = await conntrack.list(4, ({ replySource }) => good === 0 || replySource !== '10.244.2.0')
  expect(await conntrack.remove(4, stale)).toHaveLength(deleted)
  expect(commands).toEqual([
    '-D -p udp -f ipv4 --orig-dst 10.96.0.10 --dport 53 --reply-src 10.244.1.5 --reply-port-src 53',
    ...filters.map((filter) => `-D -p udp -f ipv4 --orig-dst 10.96.0.20 --dport 53${filter}`),
  ])
})

it('groups the flows of a listing that is larger than the output limit', async () => {
  const format =
    'ipv4 2 udp 17 25 src=10.0.0.9 dst=10.96.0.10 sport=%g dport=53 src=10.244.1.5 dst=10.0.0.9 sport=53 dport=1'
  const conntrack = createConntrackProgram((_args, options) =>
    runCommand('seq', ['-f', format, '50000'], { ...options, maxOutputBytes: 1000 }),
  )
  expect(await conntrack.list(4, () => true)).toMatchObject([{ replySource: '10.244.1.5', count: 50_000 }])
})

// A kernel holds so many only with a machine-wide setting, so a pipe of the same size stands in for conntrack.
it('lists and deletes a million entries, 150 MB of output each time', async () => {
  const line =
    'ipv4     2 udp      17 29 src=10.244.100.100 dst=10.96.0.10 sport=40000 dport=53 src=10.244.1.5 dst=10.244.100.100 sport=53 dport=40000 mark=0 use=1'
  const verbs: unknown[] = []
  const conntrack = createConntrackProgram(([verb], options) => {
    verbs.push(verb)
    return runCommand('sh', ['-c', 'yes "$0" | head -n 1000000', line], options)
  })
  const flows = await conntrack.list(4, () => true)
  expect(flows).toMatchObject([{ replySource: '10.244.1.5', count: 1_000_000 }])
  await conntrack.remove(4, flows)
  expect(verbs).toEqual(['-L', '-D'])
})
