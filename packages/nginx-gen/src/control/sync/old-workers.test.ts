import { expect, it } from 'vitest'
import { shop } from '../../testing/shop.ts'
import { oldWorkerBudget, shutdownLimitMs, workersToStop } from './old-workers.ts'

const limited = { limitBytes: 500, machineBytes: 1600, controllerBytes: 100, nginxBytes: 50 }
const unlimited = { ...limited, limitBytes: undefined }

it.each([
  [limited, 200],
  [{ ...limited, limitBytes: 200 }, 0],
  [unlimited, 200],
  [{ ...unlimited, machineBytes: 2 ** 40 }, 2 ** 30],
])('the budget in %j is %d', (memory, bytes) => {
  expect(oldWorkerBudget(memory)).toBe(bytes)
})

// Each worker takes 100 bytes, and is named by its age in seconds. The first is that of the latest reload.
it.each([
  ['none within the budget, however old', limited, '0', [1, 99_999], []],
  ['the oldest, until the rest fits', limited, '0', [1, 30, 5, 20], [30, 20]],
  ['not the one that still finishes requests', { ...limited, limitBytes: 200 }, '0', [1, 5], [5]],
  ['that one too after four minutes', { ...limited, limitBytes: 200 }, '0', [240], [240]],
  ['without a limit, none before four minutes', unlimited, '0', [1, 2, 239, 240], [240]],
  ['with a timeout, only those that have outlived it', limited, '1h30m', [1, 2, 5410, 5411], [5411]],
  ['also with one in seconds', limited, '30', [40, 41], [41]],
  ['those that nginx has no room for', unlimited, '0', [...Array(512).fill(1), 2], [2]],
])('stops %s', (_, memory, timeout, ages, stopped) => {
  const workers = ages.map((age, at) => ({ pid: age, bytes: 100, ageMs: 1000 * age, isLatest: at === 0 }))
  expect(workersToStop(workers, memory, timeout).map(({ pid }) => pid)).toEqual(stopped)
})

it('a Pod stops within its grace period', () => {
  expect(['0', '0s', '1d'].map(shutdownLimitMs)).toEqual([240_000, 240_000, 290_000])
})

const host = { addresses: [] }

it.each([
  [{}, host, '0'],
  [{ 'worker-shutdown-timeout': '240s' }, host, '240s'],
  [{ 'enable-serial-reloads': 'true' }, host, '240s'],
  [{}, undefined, '240s'],
])('with %j and the controller %j, nginx has the timeout %s', (configMap, host, timeout) => {
  expect(shop({ configMap, options: { host } }).text).toContain(`worker_shutdown_timeout ${timeout};`)
})
