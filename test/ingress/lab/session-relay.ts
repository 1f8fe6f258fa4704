// Stands between the workers and the controller, so that a test can listen in, and the default of 240 s takes one second.

import { once } from 'node:events'
import { renameSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { type Lab, until } from './lab.ts'

/** The number of answers so far, what to change in them, and the text of each session that was asked about. */
export const relay = { answers: 0, changes: { graceSeconds: 1 } as object, asked: [] as string[] }

/** A controller that restarts needs a new one. */
export async function startRelay(lab: Lab) {
  const [path, behind] = ['sessions.sock', 'behind.sock'].map((name) => join(lab.runDir, name))
  renameSync(path, behind)
  const onLine = (input, take) =>
    createInterface({ input })
      .on('error', () => {})
      .on('line', (line) => line.endsWith('}') && take(JSON.parse(line)))
  const server = createServer((worker) => {
    const controller = connect(behind).on('error', () => worker.destroy())
    worker.on('error', () => {}).pipe(controller)
    onLine(worker, ({ sessions }) => relay.asked.push(...Object.values(sessions).map(({ text }) => text)))
    onLine(controller, (answer) => {
      relay.answers++
      worker.end(`${JSON.stringify({ ...answer, ...relay.changes })}\n`)
    })
  })
  await once(server.listen(path), 'listening')
}

/** Waits for as long as a new session would need to end, and until the workers have asked meanwhile. */
export async function afterMoreChecks() {
  const [answers, endMs] = [relay.answers + 4, Date.now() + 4500]
  await until(() => relay.answers >= answers && Date.now() > endMs)
}
