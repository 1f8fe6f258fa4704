// `pnpm test:postgres [BIN]`, as root: the scenario of lab/postgres.ts. It needs PostgreSQL, so `npm test` omits it.

import { execFileSync } from 'node:child_process'
import { openLab } from './lab/open-lab.ts'

const bin = process.argv[2] ?? execFileSync('pg_config', ['--bindir'], { encoding: 'utf8' }).trim()
const lab = await openLab('postgres')
try {
  console.table(await lab.run('postgres', bin))
} finally {
  await lab.close()
}
