// Keeps the token that the server requires for data. It arrives in the query of the printed URL, and is stored for this
// origin, so that links work without it. A cookie would also be sent to every other port of 127.0.0.1.

const storageKey = 'kubewire-token'

/** The tokens that this page can try. */
export interface TokenStore {
  /** Returns the token of the printed URL, if this page was opened with it, and the stored one. */
  candidates(): readonly string[]
  /** Stores a token that the server has accepted. */
  remember(token: string): void
}

/** Takes the token out of the address bar. */
export function takeToken(): TokenStore {
  const printed = new URLSearchParams(location.search).get('token')
  history.replaceState(null, '', location.pathname + location.hash)
  return {
    candidates: () =>
      [...new Set([printed, withStorage((storage) => storage.getItem(storageKey))])].filter(
        (one) => typeof one === 'string',
      ),
    remember: (token) => withStorage((storage) => storage.setItem(storageKey, token)),
  }
}

/** A browser that blocks site data throws, and then only the printed URL works. */
function withStorage<T>(use: (storage: Storage) => T): T | undefined {
  try {
    return use(localStorage)
  } catch {
    return undefined
  }
}
