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
  // The tab may be reloaded before the server has accepted the token.
  if (printed !== null) unlessBlocked(() => sessionStorage.setItem(storageKey, printed))
  history.replaceState(null, '', location.pathname + location.hash)
  const own = printed ?? unlessBlocked(() => sessionStorage.getItem(storageKey))
  return {
    candidates: () =>
      [...new Set([own, unlessBlocked(() => localStorage.getItem(storageKey))])].filter(
        (one) => typeof one === 'string',
      ),
    remember: (token) => unlessBlocked(() => localStorage.setItem(storageKey, token)),
  }
}

/** A browser that blocks site data throws, and then only the printed URL works. */
function unlessBlocked<T>(useStorage: () => T): T | undefined {
  try {
    return useStorage()
  } catch {
    return undefined
  }
}
