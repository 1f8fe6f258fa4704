// A cluster without a container engine. Each node is a process tree in its own namespaces and cgroups, with its own
// root, containerd and kubelet. Everything about a cluster is in its directory, so a later run can reuse or delete it.

import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { buildImage, type ImageSource, saveImage, unpackImage } from '../../../tools/image/build-image.ts'
import { cacheDirectory, cached } from '../../../tools/image/cache.ts'
import { bash, run } from '../../../tools/image/run.ts'
import { testImage } from '../images/sources.ts'
import { kubernetesPrograms, originalPrograms } from '../programs.ts'
import { eventually } from '../wait.ts'
import { type IpFamily, primaryAddresses } from './addresses.ts'
import { deleteCgroups, ownCgroups, startInCgroups } from './cgroups.ts'
import type { Cluster } from './cluster.ts'
import { createNetwork, deleteNetwork, inNetwork } from './network.ts'
import { controlPlaneNode, nodeFiles, pauseImage } from './node-files.ts'

interface State {
  readonly nodes: readonly string[]
  readonly families: readonly IpFamily[]
  readonly parentCgroups: readonly string[]
  /** The conda prefix with Kubernetes' programs. */
  readonly programs: string
}

export class LocalCluster implements Cluster {
  readonly kubeconfig: string
  readonly nodes: readonly string[]
  readonly families: readonly IpFamily[]
  readonly outside: readonly string[]
  readonly #directory: string
  readonly #name: string
  readonly #state: State

  private constructor(directory: string) {
    this.#directory = directory
    this.#name = basename(directory)
    this.#state = JSON.parse(readFileSync(join(directory, 'e2e-cluster.json'), 'utf8')) as State
    this.kubeconfig = join(directory, 'shared/kubeconfig')
    this.nodes = this.#state.nodes
    this.families = this.#state.families
    const path = `PATH=${this.#state.programs}/bin:${dirname(process.execPath)}:/usr/sbin:/usr/bin`
    this.outside = [...inNetwork(this.#name, 'hub'), 'env', path]
  }

  /** Reserves a name and a directory. Nothing runs before `start`. */
  static async create(
    kubernetesVersion: string,
    nodeCount: number,
    families: readonly IpFamily[],
  ): Promise<LocalCluster> {
    if (process.getuid?.() !== 0 || !ownCgroups().some((group) => group.startsWith('/sys/fs/cgroup/memory')))
      throw new Error(
        'The built-in cluster needs root and cgroup v1. Use kind and --kubeconfig: see test/e2e/README.md.',
      )
    const state: State = {
      nodes: Array.from({ length: nodeCount }, (_, index) => `node-${index + 1}`),
      families,
      parentCgroups: ownCgroups(),
      programs: await kubernetesPrograms(kubernetesVersion),
    }
    const directory = mkdtempSync(join(cacheDirectory, 'e2e-'))
    mkdirSync(join(directory, 'shared'))
    writeFileSync(join(directory, 'e2e-cluster.json'), JSON.stringify(state))
    return new LocalCluster(directory)
  }

  /** The cluster that an earlier run left up, if this is its kubeconfig. */
  static find(kubeconfig: string): LocalCluster | undefined {
    const directory = dirname(dirname(kubeconfig))
    return existsSync(join(directory, 'e2e-cluster.json')) ? new LocalCluster(directory) : undefined
  }

  async start(): Promise<void> {
    const [root, originals] = await Promise.all([nodeRoot(), originalPrograms()])
    const version = await run([join(this.#state.programs, 'bin/kubeadm'), 'version', '-o', 'short'])
    await createNetwork(this.#name, this.nodes, this.families)
    this.#startOn('hub', [
      process.execPath,
      ...process.execArgv,
      join(import.meta.dirname, 'resolver-child.ts'),
      primaryAddresses(this.families).hub,
    ])
    await Promise.all(this.nodes.map((node) => this.#startNode(node, root, version.trim())))

    const onControlPlane = (command: string): Promise<string> =>
      run([...this.onNode(controlPlaneNode), ...command.split(' ')])
    const kubeadm = (words: string): Promise<string> => onControlPlane(`kubeadm ${words} --config /etc/kubeadm.yaml`)
    await kubeadm('init phase certs all')
    await kubeadm('init phase kubeconfig super-admin')
    await onControlPlane('cp /etc/kubernetes/super-admin.conf /shared/kubeconfig')

    await this.loadImage(testImage('pause'), [pauseImage])
    const references = (await kubeadm('config images list')).split('\n')
    for (const addon of ['kube-proxy', 'coredns'])
      await this.loadImage(
        testImage(addon, originals),
        references.filter((name) => name.includes(`/${addon}:`)),
      )
    const admin = '--kubeconfig /shared/kubeconfig'
    await eventually(() => onControlPlane(`kubectl ${admin} wait --for=condition=Ready nodes ${this.nodes.join(' ')}`))
    await kubeadm(`init phase addon all ${admin}`)
  }

  async delete(): Promise<void> {
    await Promise.all(['hub', ...this.nodes].map((host) => deleteCgroups(this.#cgroupsOf(host))))
    await deleteNetwork(this.#name, this.nodes)
    await run(['rm', '-rf', '--one-file-system', this.#directory])
  }

  onNode(node: string): readonly string[] {
    const init = readFileSync(join(this.#directory, node, 'pid'), 'utf8').trim()
    // Process IDs are reused: never enter a process that is not this node.
    if (!readFileSync(`/proc/${init}/cgroup`, 'utf8').includes(`${this.#name}-${node}`))
      throw new Error(`${node} is not running`)
    return [
      'nsenter',
      '-t',
      init,
      '-m',
      '-u',
      '-i',
      '-n',
      '-p',
      '-C',
      '-r',
      '-w',
      'env',
      '-i',
      'PATH=/kubernetes/bin:/usr/sbin:/usr/bin',
    ]
  }

  networkOf(node: string): readonly string[] {
    return inNetwork(this.#name, node)
  }

  async loadImage(source: ImageSource, references: readonly string[]): Promise<void> {
    await this.importImage(await buildImage(source), references)
  }

  async importImage(image: string, references: readonly string[]): Promise<void> {
    const archive = join(this.#directory, `${image}.tar`)
    await saveImage(image, references, archive)
    const script = 'archive=$1 && shift && "$@" ctr -n k8s.io images import - < "$archive"'
    await Promise.all(this.nodes.map((node) => bash(script, archive, ...this.onNode(node))))
    rmSync(archive)
  }

  async #startNode(node: string, root: string, kubernetesVersion: string): Promise<void> {
    const directory = join(this.#directory, node)
    for (const [path, content] of Object.entries(nodeFiles(node, kubernetesVersion, this.families))) {
      const file = join(directory, 'upper/etc', path)
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(file, content)
    }
    const unshare = ['unshare', '--mount', '--pid', '--uts', '--ipc', '--cgroup', '--fork', '--kill-child']
    const mounts = [directory, root, this.#state.programs, dirname(this.kubeconfig)]
    this.#startOn(node, [...unshare, join(import.meta.dirname, 'node-init.sh'), ...mounts])
    // The log appears once the node has changed its root. Until then, `onNode` would see the machine's files.
    await eventually(async () => {
      if (!existsSync(join(directory, 'var/log/containerd.log')))
        throw new Error(`${node} did not start: ${readFileSync(`${directory}.log`, 'utf8')}`)
      await run([...this.onNode(node), 'ctr', 'version'])
    }, 60)
  }

  #startOn(host: string, command: readonly string[]): void {
    startInCgroups(
      this.#cgroupsOf(host),
      [...inNetwork(this.#name, host), ...command],
      join(this.#directory, `${host}.log`),
    )
  }

  #cgroupsOf(host: string): readonly string[] {
    return this.#state.parentCgroups.map((parent) => join(parent, `${this.#name}-${host}`))
  }
}

async function nodeRoot(): Promise<string> {
  const image = await buildImage(testImage('node'))
  return join(await cached('node', [image], (directory) => unpackImage(image, join(directory, 'root'))), 'root')
}
