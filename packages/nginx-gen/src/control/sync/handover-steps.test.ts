import { expect, it } from 'vitest'
import { planHandoverSteps } from './handover-steps.ts'

const withTable = (size) => `http {\n    lua_shared_dict route_table ${size};\n}`

it.each([
  ['a start', undefined, 'remove-sockets write-files start take-over'],
  [
    'a reload',
    { text: `# lua_shared_dict old 1m;\n${withTable('40m')}`, isForeign: false },
    'check-owner make-room check-owner write-files reload',
  ],
  [
    'a reload that resizes a shared dictionary',
    { text: withTable('32m'), isForeign: false },
    'check-owner make-room check-owner write-files seed reload await-old-workers take-over',
  ],
  [
    'a reload of an nginx that another controller started',
    { text: withTable('40m'), isForeign: true },
    'push-data make-room write-files reload await-old-workers take-over',
  ],
  [
    'a reload of an nginx without Lua that another controller started',
    { text: '', isForeign: true },
    'push-data make-room write-files seed reload await-old-workers take-over',
  ],
])('plans the steps for %s', (_, running, steps) => {
  expect(planHandoverSteps(withTable('40m'), running).join(' ')).toBe(steps)
})
