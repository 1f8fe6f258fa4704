// `pnpm patience [WORD]`: compares the API client with client-go behind a slow or failing API server. WORD selects cases by
// name; `election` selects all those of leader election. Needs root, Go and `pnpm originals`.

import { compareElections } from './elections.ts'
import { compareFirstRules } from './first-rules.ts'

const word = process.argv[2] ?? ''
const results = [await compareElections(word), await compareFirstRules(word)]
process.exitCode = results.includes(false) ? 1 : 0
