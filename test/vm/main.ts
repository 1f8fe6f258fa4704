// `pnpm vm`: runs the daemons on Debian's amd64 and arm64 kernels under QEMU. An argument selects one machine, or with `ipvs`
// only the guide for leaving IPVS mode. Needs root on amd64, but neither KVM nor binfmt. The machines have no network device.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { imagePackages, installMissingPackages } from '../../tools/setup/system-packages.mjs'
import { startProgram } from '../harness/process.ts'
import { prepareAmd64 } from './amd64.ts'
import { prepareArm64 } from './arm64.ts'

const [focus = ''] = process.argv.slice(2)
if (!['', 'amd64', 'arm64', 'ipvs'].includes(focus)) throw new Error('Usage: pnpm vm [amd64|arm64|ipvs]')
const limitMs = 40 * 60_000

const directory = mkdtempSync(join(tmpdir(), 'kubewire-vm-'))
process.on('exit', () => rmSync(directory, { recursive: true }))
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))

const passes: boolean[] = []
if (focus === '' || focus === 'arm64') {
  install([
    ['qemu-system-arm', 'the virtual machine'],
    ['cpio', 'its initramfs'],
    ['kmod', 'its index of modules'],
  ])
  passes.push(await boot('qemu-system-aarch64', await prepareArm64(directory)))
}
if (focus !== 'arm64') {
  install([...imagePackages, ['qemu-system-x86', 'the virtual machine'], ['e2fsprogs', 'its disk']])
  passes.push(await boot('qemu-system-x86_64', await prepareAmd64(directory, focus === 'ipvs' ? focus : '')))
}
process.exit(passes.every(Boolean) ? 0 : 1)

function install(packages: readonly (readonly [string, string])[]): void {
  if (installMissingPackages(console.error, new Map(packages)).length > 0) process.exit(1)
}

/** Resolves to whether the guest ran its checks, and all passed. */
async function boot(program: string, args: readonly string[]): Promise<boolean> {
  const machine = startProgram({
    program,
    args: [...args, ...'-nic none -display none -serial stdio -no-reboot'.split(' ')],
  })
  machine.onLine(console.log)
  setTimeout(() => machine.stop('SIGKILL'), limitMs).unref()
  await machine.ended
  if (!/^\d+ passed/m.test(machine.output()))
    console.log(`the virtual machine gave no result\n${machine.output().slice(-1000)}`)
  return /^[1-9]\d* passed, 0 failed/m.test(machine.output())
}
