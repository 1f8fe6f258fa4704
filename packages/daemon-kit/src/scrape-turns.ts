// Lets the scrapes of one client address take turns. A scrape costs far more memory and CPU time than its request, so
// only a few run at once. Probes and the scrapes of other addresses do not wait for them.

import type { HttpExchange } from './http-limits.ts'

const maxRunning = 4

interface Line {
  running: number
  /** The functions that start the waiting scrapes, oldest first. */
  readonly waiting: Set<() => void>
}

/** Returns a function that runs `scrape` in its turn, unless the exchange closes before. */
export function createScrapeTurns(): (exchange: HttpExchange, scrape: () => Promise<void>) => Promise<void> {
  const lines = new Map<string, Line>()
  const passOn = (address: string, line: Line): void => {
    const [start] = line.waiting
    if (start !== undefined) start()
    else if (--line.running === 0) lines.delete(address)
  }
  return async (exchange, scrape) => {
    const { address } = exchange.connection
    const line = lines.get(address) ?? { running: 0, waiting: new Set() }
    lines.set(address, line)
    if (line.running < maxRunning) line.running++
    else if (!(await waitInLine(line, exchange.closed))) return
    try {
      if (exchange.isOpen) await scrape()
    } finally {
      // Other work runs between two scrapes.
      setImmediate(passOn, address, line)
    }
  }
}

/** Resolves to true when a running scrape passes on its turn, and to false if `closed` resolves first. */
function waitInLine({ waiting }: Line, closed: Promise<void>): Promise<boolean> {
  return new Promise((resolve) => {
    const leave = (hasTurn: boolean): void => {
      waiting.delete(start)
      resolve(hasTurn)
    }
    const start = (): void => leave(true)
    waiting.add(start)
    void closed.then(() => leave(false))
  })
}
