// Runs scenarios in a lab: one line of JSON in, `[NAME, ARGUMENT]`, and one out. Arguments: the controller's bundle and flags.

import { createInterface } from 'node:readline'
import '../../../tools/test/reduce-overhead.ts'
import { startLab } from './lab.ts'
import { scenarios } from './scenarios.ts'

const [controllerFile, ...flags] = process.argv.slice(2)
const lab = await startLab(controllerFile, flags)
for await (const line of createInterface({ input: process.stdin })) {
  const [name, argument] = JSON.parse(line)
  if (name === 'close') break
  const answer = await scenarios[name](lab, argument).then(
    (result) => ({ result }),
    (error) => {
      const log = lab.controller
        .output()
        .split('\n')
        .filter((one) => !one.includes(' HTTP/1.1" '))
      return {
        error: `${error.stack}\n${log
          .slice(-25)
          .map((one) => one.slice(0, 400))
          .join('\n')}`,
      }
    },
  )
  console.log(JSON.stringify(answer))
}
await lab.close()
process.exit()
