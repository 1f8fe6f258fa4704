// Tests the TCP/UDP nginx handle. A shell script acts as nginx's master, and this process as its worker.

import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '@kubewire/daemon-kit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { withoutConfigId } from './config-id.ts'
import { createStreamFiles } from './stream-files.ts'
import { createStreamNginx } from './stream-nginx.ts'

const script = `#!/bin/bash
if [ "$1" = -t ]; then ! grep -q invalid "$6"; exit; fi
trap '' HUP QUIT
echo $$ > "$2/nginx.pid"
exec sleep 300`
const config = (port) => `http {\n}\nlisten ${port};\n`

async function start() {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-streams-'))
  const binary = join(directory, 'nginx')
  writeFileSync(binary, script, { mode: 0o755 })
  const files = { ...createStreamFiles(directory), removeSockets: vi.fn() }
  const written = () => withoutConfigId(readFileSync(files.configFile, 'utf8'))
  const world = { loads: true, runningId: 0, nowMs: 0 }
  const clock = vi.spyOn(systemClock, 'nowMs').mockImplementation(() => world.nowMs)
  const worker = createServer((_request, response) => {
    if (!world.loads) world.nowMs += 60_000
    response.end(`configuration-${world.loads ? written().id : world.runningId}`)
  })
  await once(worker.listen(join(files.runDir, 'control/id.sock')), 'listening')
  const busy = { has: (port) => port === 'TCP 22', probeConfigPorts: vi.fn() }
  const nginx = createStreamNginx({ binary, onExit() {} }, files, undefined, busy)
  onTestFinished(async () => {
    clock.mockRestore()
    await nginx.quit(0)
    worker.close()
    rmSync(directory, { recursive: true })
  })
  await nginx.load(config(1))
  await vi.waitFor(() => statSync(join(files.runDir, 'nginx.pid')), 60_000)
  return { nginx, files, world, busy, written }
}

it('starts nginx on the first load, reloads it on the next, and writes its configuration with mode 0600', async () => {
  const { nginx, files } = await start()
  const { pid } = nginx
  await nginx.load(config(2))
  expect([nginx.pid, nginx.loadedConfig, await nginx.isAnswering()]).toEqual([pid, config(2), true])
  expect(files.removeSockets).toHaveBeenCalledOnce()
  for (const suffix of ['', '.candidate']) expect(statSync(files.configFile + suffix).mode & 0o777).toBe(0o600)
})

it('keeps the running configuration and its file if nginx -t rejects the new one', async () => {
  const { nginx, written } = await start()
  await expect(nginx.load(config('invalid'))).rejects.toThrow('rejects')
  expect([nginx.loadedConfig, written().text]).toEqual([config(1), config(1)])
})

it.each([
  ['treats the loaded configuration as unknown after an unconfirmed reload', 2, undefined],
  ['treats the previous configuration as loaded after a reload fails on a busy port', 22, config(1)],
])('%s, and recovers', async (_name, port, loaded) => {
  const { nginx, world, busy } = await start()
  world.loads = false
  await expect(nginx.load(config(port))).rejects.toThrow('did not load')
  expect([nginx.loadedConfig, busy.probeConfigPorts.mock.calls]).toEqual([loaded, [[config(port), config(1)]]])
  world.loads = true
  await nginx.load(config(3))
  expect(nginx.loadedConfig).toBe(config(3))
})

it('treats the loaded configuration as unknown if an unconfirmed reload took effect before a port was busy', async () => {
  const { nginx, world, written } = await start()
  world.loads = false
  await expect(nginx.load(config(2))).rejects.toThrow('did not load')
  world.runningId = written().id
  await expect(nginx.load(config(22))).rejects.toThrow('did not load')
  expect(nginx.loadedConfig).toBeUndefined()
})
