// The steps that get a configuration into nginx without losing a request or its data.

/** `seed` leaves the data in a file, for shared dictionaries that the reload creates anew. */
export type HandoverStep =
  | 'remove-sockets'
  | 'check-owner'
  | 'push-data'
  | 'write-files'
  | 'seed'
  | 'start'
  | 'reload'
  | 'await-old-workers'
  | 'take-over'

/**
 * The steps in order. `start` and `reload` end when a worker of the new configuration answers.
 *
 * @param running - the file of the running nginx, and whether another controller has left it
 */
export function handoverSteps(
  text: string,
  running: { readonly text: string; readonly isForeign: boolean } | undefined,
): readonly HandoverStep[] {
  if (running === undefined) return ['remove-sockets', 'write-files', 'start', 'take-over']
  const isResized = dictionariesOf(running.text) !== dictionariesOf(text)
  return [
    running.isForeign ? 'push-data' : 'check-owner',
    'write-files',
    ...(isResized ? (['seed'] as const) : []),
    'reload',
    // An old worker would put a push into its old dictionaries, or handle it with the code of another release.
    ...(isResized || running.isForeign ? (['await-old-workers', 'take-over'] as const) : []),
  ]
}

function dictionariesOf(text: string): string | undefined {
  return text.match(/^ *lua_shared_dict .*/gm)?.join()
}
