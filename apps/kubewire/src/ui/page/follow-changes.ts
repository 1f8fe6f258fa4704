// Long-polls the `kubewire ui` server for changes of the input, so that the page can reload it. If the server does not
// respond, it retries every two seconds.

/**
 * Polls forever. A generation is the version number of the input, which the server increments whenever it rereads it.
 *
 * @param generation - returns the generation that the page shows, or `undefined` before the first load
 * @param onChange - called when the server has another generation
 * @param onLive - called after each poll with whether the server responded
 */
export async function followChanges(
  generation: () => number | undefined,
  onChange: () => void,
  onLive: (isLive: boolean) => void,
): Promise<never> {
  let knownGeneration = 0
  for (;;) {
    knownGeneration = Math.max(knownGeneration, generation() ?? 0)
    const serverGeneration = await changedSince(knownGeneration)
    onLive(serverGeneration !== undefined)
    if (serverGeneration === undefined) await pause(2000)
    else if (knownGeneration === 0 && generation() === undefined) {
      // The first load is still in progress, so there is no version to compare with yet.
      await pause(200)
    } else if (serverGeneration !== knownGeneration && serverGeneration !== generation()) {
      knownGeneration = serverGeneration
      onChange()
    }
  }
}

/**
 * Makes one long poll for a generation later than `after`. Returns the server's current generation, or `undefined` if
 * the request fails.
 */
async function changedSince(after: number): Promise<number | undefined> {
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
