// Long-polls the `kubewire ui` server for changes of its input (manifests or a cluster), so that the page can reload
// that input. A failed poll is retried after two seconds.

/**
 * Polls forever. A generation is the version number of the input, which the server increments whenever it rereads it.
 *
 * @param shownGeneration - returns the generation that the page shows, or `undefined` before the first load
 * @param onChange - called when the server has a generation that is neither shown nor already reported
 * @param onConnectionState - called after each poll with whether it succeeded
 */
export async function pollForChanges(
  shownGeneration: () => number | undefined,
  onChange: () => void,
  onConnectionState: (isConnected: boolean) => void,
): Promise<never> {
  // The generation last shown or reported through `onChange`. Generations start at 1, so 0 means none.
  let knownGeneration = 0
  for (;;) {
    knownGeneration = Math.max(knownGeneration, shownGeneration() ?? 0)
    const serverGeneration = await pollServerGeneration(knownGeneration)
    onConnectionState(serverGeneration !== undefined)
    if (serverGeneration === undefined) {
      await pause(2000)
      continue
    }
    // During the first load there is no generation to compare with yet.
    const isFirstLoadRunning = knownGeneration === 0 && shownGeneration() === undefined
    if (isFirstLoadRunning) {
      await pause(200)
      continue
    }
    // A lower generation is new too, because a restarted server counts from 1 again.
    const isNewGeneration = serverGeneration !== knownGeneration && serverGeneration !== shownGeneration()
    if (isNewGeneration) {
      knownGeneration = serverGeneration
      onChange()
    }
  }
}

/**
 * Makes one long poll for a generation later than `after`. Returns the server's current generation, or `undefined` if
 * the request fails.
 */
async function pollServerGeneration(after: number): Promise<number | undefined> {
  try {
    const response = await fetch(`/changes?after=${after}`)
    if (!response.ok) return undefined
    const { generation } = (await response.json()) as { readonly generation: number }
    return generation
  } catch {
    return undefined
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}
