import { runCommand } from '@kubewire/daemon-kit'
import { describe, expect, it } from 'vitest'
import { createConntrackProgram, parseConntrack } from './conntrack-program.ts'

describe('parseConntrack', () => {
  it('returns the source, destination and reply source of IPv4 and IPv6 entries', () => {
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

describe('a conntrack listing', () => {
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
    ['runs once if it is not interrupted', 0, '', 1, 1],
    ['is repeated after an interruption', 2, '', 1, 3],
    ['returns the partial output after five interrupted attempts', 9, line, 1, 5],
    ['returns no flows after five interrupted attempts without output', 9, '', 0, 5],
  ])('%s', async (_what, interruptions, partial, flows, calls) => {
    const found = await listAfter(interruptions, partial)
    expect([found.flows.length, found.calls]).toEqual([flows, calls])
  })
})

it.each([
  ['one command when all of their flows are stale', 0, [''], 201],
  [
    'four commands per round when one endpoint is still valid',
    1,
    [1, 2, 3, 4].map((n) => ` --reply-src 10.244.2.${n} --reply-port-src 53`),
    5,
  ],
])(
  'deletes the flows of a small Service first, and those of 200 endpoints with %s',
  async (_name, good, filters, deleted) => {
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
  },
)

it('groups the flows of a listing that is larger than the output limit', async () => {
  const format =
    'ipv4 2 udp 17 25 src=10.0.0.9 dst=10.96.0.10 sport=%g dport=53 src=10.244.1.5 dst=10.0.0.9 sport=53 dport=1'
  const conntrack = createConntrackProgram((_args, options) =>
    runCommand('seq', ['-f', format, '50000'], { ...options, maxOutputBytes: 1000 }),
  )
  expect(await conntrack.list(4, () => true)).toMatchObject([{ replySource: '10.244.1.5', count: 50_000 }])
})
