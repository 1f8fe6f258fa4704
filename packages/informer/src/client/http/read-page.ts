// Parses the body of one Kubernetes list response incrementally, so that its items can be used while it downloads.

import type { KubeObject } from '@kubewire/kube-model'
import { projectObject, type Resource } from '../../api/resource.ts'
import type { ListPage, Scope } from '../../api/source.ts'
import { WatchError } from '../../api/watch-error.ts'
import { normalizeObject } from './receive-object.ts'
import { bodyReadError, transformError } from './response-errors.ts'
import { createListSplitter } from './split-list.ts'

/** The fields of a list response other than `items`. */
interface Envelope {
  readonly kind?: string
  readonly metadata?: { resourceVersion?: string; continue?: string; remainingItemCount?: number }
}

/**
 * Returns a page whose items are parsed and transformed as they arrive. The page's other fields are filled in when the
 * iteration ends.
 */
export function readListPage<T extends KubeObject>(
  body: AsyncIterable<Buffer>,
  resource: Resource<T>,
  scope: Scope,
): ListPage<T> {
  const problems: WatchError[] = []
  const page: Mutable<ListPage<T>> = { items: readItems(), resourceVersion: '', problems }
  async function* readItems(): AsyncGenerator<T> {
    const splitter = createListSplitter({ keepsManagedFields: scope.managedFields === true })
    try {
      for await (const chunk of body) {
        for (const raw of splitter.push(chunk)) {
          const object = transformItem(resource, raw as KubeObject, problems)
          if (object !== undefined) yield object
        }
      }
      // The splitter may hold back the last items until the body has ended.
      const { items, envelope } = splitter.end()
      for (const raw of items) {
        const object = transformItem(resource, raw as KubeObject, problems)
        if (object !== undefined) yield object
      }
      const { kind, metadata = {} } = envelope as Envelope
      // Reject a document of another kind, such as a Table or a Status. It has no items, so the informer would conclude
      // that all objects were deleted. A document without `kind` is accepted.
      const documentKind = String(kind ?? 'List')
      if (!documentKind.endsWith('List')) throw new TypeError(`${documentKind.slice(0, 80)} is not a list`)
      page.resourceVersion = metadata.resourceVersion ?? ''
      if (metadata.continue) page.continue = metadata.continue
      if (metadata.remainingItemCount !== undefined) page.remainingItemCount = metadata.remainingItemCount
    } catch (thrown) {
      throw bodyReadError(thrown, 'list')
    }
  }
  return page
}

type Mutable<P> = { -readonly [K in keyof P]: P[K] }

/**
 * Normalizes an item and applies the resource's optional transform function (`projectObject`).
 * Returns `undefined` if the transform filters the item out. If the item has no name or the transform throws, it
 * appends an error to `problems` and also returns `undefined`.
 */
function transformItem<T extends KubeObject>(
  resource: Resource<T>,
  raw: KubeObject,
  problems: WatchError[],
): T | undefined {
  if (!raw?.metadata?.name) {
    problems.push(
      new WatchError({ code: 'INF_BAD_LIST', step: 'list', message: 'expected items with a name, got one without' }),
    )
    return undefined
  }
  try {
    return projectObject(resource, normalizeObject(raw, resource))
  } catch (cause) {
    problems.push(transformError(raw, cause))
    return undefined
  }
}
