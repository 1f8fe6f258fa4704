// Manages the state directory of `kubewire up`, which runs a demo cluster in network namespaces. The directory's `pid`
// file names the process that runs the demo. A killed demo leaves the directory and its network namespaces behind, and
// the next demo of the same name removes them.

import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { DemoError } from './netns.ts'
import { removeNetwork } from './network.ts'
import type { DemoLayout } from './plan.ts'

/**
 * Removes any leftovers, and creates the state directory for this process.
 *
 * @returns whether an earlier demo had left its `pid` file behind
 * @throws DemoError when a demo of the same name is running
 */
export async function acquireStateDirectory(layout: DemoLayout): Promise<boolean> {
  const pidPath = join(layout.stateDirectory, 'pid')
  const ownerPid = Number(await readFile(pidPath, 'utf8').catch(() => ''))
  if (ownerPid > 0 && ownerPid !== process.pid && (await isDemoProcess(ownerPid))) {
    throw new DemoError(
      `a demo named ${layout.name} is already running (process ${ownerPid}); stop it, or choose another --name`,
    )
  }
  await removeNetwork(layout)
  await rm(layout.stateDirectory, { recursive: true, force: true })
  await mkdir(layout.stateDirectory, { recursive: true, mode: 0o755 })
  await writeFile(pidPath, `${process.pid}\n`)
  return ownerPid > 0
}

/** Removes the state directory and its content. */
export async function releaseStateDirectory(layout: DemoLayout): Promise<void> {
  await rm(layout.stateDirectory, { recursive: true, force: true })
}

// PIDs are reused, so a process counts as a demo only if it has the argument `up`.
async function isDemoProcess(pid: number): Promise<boolean> {
  const command = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
  return command.split('\0').includes('up')
}
