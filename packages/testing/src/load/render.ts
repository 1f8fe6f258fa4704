// Kustomizations and Helm charts, rendered by the user's own kubectl and helm.

import { spawnSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { InputError, type ManifestFile } from '@kubewire/analysis'
import { currentApis } from '@kubewire/analysis/internal'
import { manifestLimits } from '@kubewire/kube-model/manifest'

/** What is passed to `helm template`. */
export interface ChartValues {
  readonly values?: readonly string[]
  readonly set?: readonly string[]
  readonly release?: string
  readonly namespace?: string
}

/** @throws InputError when kubectl is missing or fails */
export function renderKustomization(directory: string): ManifestFile {
  return render(directory, 'kubectl', ['kustomize', resolve(directory)])
}

/** @throws InputError when helm is missing or fails */
export function renderChart(
  directory: string,
  { values = [], set = [], release, namespace }: ChartValues,
): ManifestFile {
  const flags = [
    ...values.map((file) => `--values=${file}`),
    ...set.map((pair) => `--set=${pair}`),
    `--namespace=${namespace || 'default'}`,
  ]
  // Offline, helm knows no kinds and may assume Kubernetes 1.20, so charts would fall back to removed API versions.
  const capabilities = ['--kube-version=1.37.0', ...currentApis.map((api) => `--api-versions=${api}`)]
  return render(directory, 'helm', [
    'template',
    '--skip-tests',
    ...capabilities,
    ...flags,
    '--',
    release || 'release-name',
    resolve(directory),
  ])
}

function render(directory: string, program: string, args: readonly string[]): ManifestFile {
  const { status, stdout, stderr, error } = spawnSync(program, args, {
    encoding: 'utf8',
    maxBuffer: manifestLimits.maxBytes,
    timeout: 300_000,
  })
  if ((error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT')
    throw new InputError(
      `cannot render ${directory}: ${program} is not on PATH; install it, or pipe rendered manifests to -f -`,
    )
  if (status !== 0)
    throw new InputError(
      `${program} ${args[0]} failed for ${directory}: ${error?.message ?? stderr.trim().replaceAll(/\s+/g, ' ')}`,
    )
  return { name: join(directory, '(rendered)'), text: stdout }
}
