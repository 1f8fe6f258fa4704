// The amd64 machine, where guest-child.ts runs each daemon's image under cgroup v2 limits.

import assert from 'node:assert/strict'
import { copyFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { buildImage, imageFacts, unpackImage } from '../../tools/image/build-image.ts'
import { bash, run } from '../../tools/image/run.ts'
import { guideSections } from '../e2e/guide.ts'
import { daemonImage, daemons } from '../e2e/images/sources.ts'
import { originalPrograms, repository } from '../e2e/programs.ts'
import { bundleDaemon } from '../harness/daemon.ts'
import { configuration } from './leave-ipvs.ts'

const initScript = (focus: string): string => `#!/bin/sh
export PATH=/usr/local/bin:/usr/sbin:/usr/bin
mount -t devtmpfs dev /dev; mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t tmpfs run /run
mount -t cgroup2 cgroup2 /sys/fs/cgroup; ln -s /proc/self/fd /dev/fd; ln -s fd/1 /dev/stdout; ln -s fd/2 /dev/stderr
modprobe -a veth sctp nf_conntrack dummy ip_vs ip_vs_rr ip_vs_sh
echo 0 > /proc/sys/net/ipv4/vs/run_estimation
echo "kernel $(uname -r)"
node /guest/main.js ${focus}
echo o > /proc/sysrq-trigger; sleep 60
`

/** Writes the disk into `directory`, and returns QEMU's arguments. `focus` is `ipvs` or empty. */
export async function prepareAmd64(directory: string, focus: string): Promise<readonly string[]> {
  console.log('building the images and the disk')
  const root = join(directory, 'root')
  await unpackImage(
    await buildImage({ dockerfile: join(import.meta.dirname, 'guest.Dockerfile'), context: import.meta.dirname }),
    root,
  )
  for (const daemon of focus === '' ? daemons : (['kube-proxy-ts'] as const)) {
    const image = await buildImage(daemonImage(daemon))
    await unpackImage(image, join(root, 'images', daemon))
    writeFileSync(join(root, 'images', `${daemon}.json`), JSON.stringify(await imageFacts(image)))
  }
  // That image has every program that kube-proxy runs.
  copyFileSync(join(await originalPrograms(), 'kube-proxy'), join(root, 'images/kube-proxy-ts/original-kube-proxy'))
  writeFileSync(join(root, 'guide.json'), JSON.stringify(Object.fromEntries(guideSections('from-ipvs'))))
  await auditIpvsConfiguration(directory)
  writeFileSync(join(root, 'init'), initScript(focus), { mode: 0o755 })
  const guest = dirname(await bundleDaemon('test/vm/guest-child.ts'))
  await bash('cd "$1" && cp -r "$2" root/guest && mke2fs -q -t ext4 -O ^has_journal -d root disk 2G', directory, guest)
  return [
    // With a thread for each CPU, the guest's kernel has crashed under QEMU 7.2.
    ...['-accel', 'tcg,thread=single', '-smp', focus === '' ? '3' : '1'],
    ...['-cpu', 'Nehalem', '-m', '2048'],
    ...['-kernel', join(root, 'vmlinuz'), '-device', 'nvme,drive=disk,serial=1'],
    ...['-drive', `file=${join(directory, 'disk')},format=raw,if=none,id=disk,cache=unsafe`],
    ...['-append', 'root=/dev/nvme0n1 rootwait rw init=/init console=ttyS0 loglevel=1 panic=-1 mitigations=off'],
  ]
}

/** The guide's first step, on the configuration that the guest will run. It needs no kernel, so it is not emulated. */
async function auditIpvsConfiguration(directory: string): Promise<void> {
  await run([process.execPath, join(repository, 'tools/bundle.mjs'), 'kubewire', '--out', join(directory, 'kubewire')])
  const guide = guideSections('from-ipvs')
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'kube-proxy' },
    data: { 'config.conf': configuration },
  }
  const script = `cd "$1"; map=$2; kubewire() { node kubewire/main.js "$@"; }; kubectl() { printf %s "$map"; }
    ${guide.get('Set variables')}${guide.get('See what will change')}`
  const audit = await bash(script, directory, JSON.stringify(configMap))
  for (const field of ['nodePortAddresses', 'ipvs.scheduler', 'ipvs.strictARP'])
    assert.ok(audit.includes(`| ${field} |`), audit)
}
