import type { Log } from '@kubewire/daemon-kit'
import { reportWatchFailures } from '@kubewire/daemon-kit/internal'
import { createInformer, type Informer, type InformerOptions, type ResourceSource } from '@kubewire/informer'
import type { KubeObject } from '@kubewire/kube-model'

/** Creates an informer that logs each distinct list or watch error once, and logs the recovery. */
export function createLoggingInformer<T extends KubeObject>(
  kind: string,
  rawSource: ResourceSource<T>,
  log: Log,
  options: InformerOptions<T, never> = {},
): Informer<T> {
  const { source, onError } = reportWatchFailures(rawSource, {
    failed: ({ message }, fix) => log.warn('API request failed, retrying', { kind, error: message, fix }),
    recovered: () => log.info('watching again', { kind }),
  })
  return createInformer(source, { ...options, onError })
}
