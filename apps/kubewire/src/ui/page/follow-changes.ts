// Polls the `kubewire ui` server for the generation (version number) of its input. A long poll would hold one of the
// six connections that a browser shares among all tabs.

import type { TokenStore } from './token.ts'

const pollMs = 500
/** After this time without an answer, the input may have changed unnoticed. */
const silenceMs = 10_000

const stoppedMessage =
  'kubewire ui does not respond. If it was stopped, start it again and open the URL that it prints.'
const silentMessage = 'kubewire ui is busy or stopped. The verdicts return with its next answer.'
const tokenMessage = 'Open the URL that kubewire ui printed, which has a token. This link then works in this browser.'

/**
 * Polls forever.
 *
 * @param onChange - called at first, and whenever the server's input may differ from the one last reported
 * @param onLost - called instead if the server does not respond or accepts no token, with what the user can do
 */
export async function pollForChanges(
  tokens: TokenStore,
  onChange: (token: string) => void,
  onLost: (message: string) => void,
): Promise<never> {
  // A restarted server counts from 1 again, so a version includes the token.
  let reported: string | undefined
  let hasLoaded = false
  for (;;) {
    // The request stays open, because the first one may wait for a large cluster to be read.
    const silence = setTimeout(() => {
      reported = silentMessage
      onLost(silentMessage)
    }, silenceMs - pollMs)
    const reply = await requestGeneration(tokens.candidates(), !hasLoaded)
    clearTimeout(silence)
    const current = typeof reply === 'string' ? reply : `${reply.token} ${reply.generation}`
    if (current !== reported) {
      reported = current
      if (typeof reply === 'string') onLost(reply)
      else {
        hasLoaded = true
        tokens.remember(reply.token)
        onChange(reply.token)
      }
    }
    await new Promise((resolve) => setTimeout(resolve, pollMs))
  }
}

/** Returns the generation with the token that the server accepted, or else a message for the user. */
async function requestGeneration(
  tokens: readonly string[],
  refreshes: boolean,
): Promise<{ readonly token: string; readonly generation: number } | string> {
  try {
    for (const token of tokens) {
      const response = await fetch(`/generation?${new URLSearchParams({ token, ...(refreshes && { refresh: '' }) })}`)
      if (response.status === 403) continue
      const { generation } = (await response.json()) as { readonly generation: number }
      return { token, generation }
    }
    return tokenMessage
  } catch {
    return stoppedMessage
  }
}
