import { expect, it } from 'vitest'
import { renderShop } from '../../fixtures/shop.ts'
import { oldWorkerBudgetBytes, shutdownLimitMs, workersToStop } from './old-workers.ts'

const limited = { limitBytes: 500, machineBytes: 1600, controllerBytes: 100, nginxBytes: 50 }
const unlimited = { ...limited, limitBytes: undefined }

it.each([
  [limited, 200],
  [{ ...limited, limitBytes: 200 }, 0],
  [unlimited, 200],
  [{ ...unlimited, machineBytes: 2 ** 40 }, 2 ** 30],
])('the memory budget for old workers with %j is %d bytes', (memory, bytes) => {
  expect(oldWorkerBudgetBytes(memory)).toBe(bytes)
})

// Each worker uses 100 bytes, and its PID is its age in seconds. The first was replaced by the latest reload.
it.each([
  ['no worker within the memory budget, however old', limited, '0', [1, 99_999], []],
  ['the oldest workers until the rest fit into the budget', limited, '0', [1, 30, 5, 20], [30, 20]],
  [
    'an older worker, but not that of the latest reload, when the budget is zero',
    { ...limited, limitBytes: 200 },
    '0',
    [1, 5],
    [5],
  ],
  [
    'the worker of the latest reload after four minutes, when the budget is zero',
    { ...limited, limitBytes: 200 },
    '0',
    [240],
    [240],
  ],
  ['no worker younger than four minutes if there is no memory limit', unlimited, '0', [1, 2, 239, 240], [240]],
  ['only the workers that have outlived worker-shutdown-timeout by 10 s', limited, '1h30m', [1, 2, 5410, 5411], [5411]],
  ['a worker that has outlived a timeout given without a unit', limited, '30', [40, 41], [41]],
  ['the oldest worker if there are more than 512', unlimited, '0', [...Array(512).fill(1), 2], [2]],
])('stops %s', (_, memory, timeout, ages, stopped) => {
  const workers = ages.map((age, at) => ({
    pid: age,
    memoryBytes: 100,
    ageMs: 1000 * age,
    isFromLatestReload: at === 0,
  }))
  expect(workersToStop(workers, memory, timeout).map(({ pid }) => pid)).toEqual(stopped)
})

it('shutdownLimitMs is 240 s without a timeout, and 290 s for a timeout of one day', () => {
  expect(['0', '0s', '1d'].map(shutdownLimitMs)).toEqual([240_000, 240_000, 290_000])
})

const host = { addresses: [] }

it.each([
  [{}, host, '0'],
  [{ 'worker-shutdown-timeout': '240s' }, host, '240s'],
  [{ 'enable-serial-reloads': 'true' }, host, '240s'],
  [{}, undefined, '240s'],
])('with the ConfigMap %j and the host options %j, worker_shutdown_timeout is %s', (configMap, host, timeout) => {
  expect(renderShop({ configMap, options: { host } }).text).toContain(`worker_shutdown_timeout ${timeout};`)
})
