// Shares a limited amount, of bytes or of connections, among clients. At the limit it closes the oldest connection of
// the address that holds most, so a client that takes too much loses only its own connections.

/** What one connection holds of a `ClientBudget`. */
export interface Account {
  readonly isOpen: boolean
  /**
   * Adds `amount`, and closes connections until the budget is met. That may close this one, so check `isOpen`
   * afterwards. The account must be open.
   */
  take(amount: number): void
  release(amount: number): void
  /** Frees the account's share for others. Until it is released, it counts towards `hasBacklog`. */
  close(): void
  /** Whether the closed connections of this address still hold over a quarter of the budget. */
  hasBacklog(): boolean
}

export interface ClientBudget {
  /** Opens the account of a new connection. `onEvicted` must close that connection. */
  open(address: string, onEvicted: () => void): Account
}

interface Client {
  /** The open connections, oldest first. */
  readonly holdings: Set<Holding>
  held: number
  backlog: number
}

interface Holding {
  held: number
  evict(): void
}

export function createClientBudget(total: number): ClientBudget {
  const clients = new Map<string, Client>()
  let held = 0
  const evictOne = (): void => {
    const largest = clients.values().reduce((most, client) => (client.held > most.held ? client : most))
    largest.holdings
      .values()
      .find((holding) => holding.held > 0)
      ?.evict()
  }
  return {
    open(address, onEvicted) {
      const client = clients.get(address) ?? { holdings: new Set(), held: 0, backlog: 0 }
      const add = (amount: number): void => {
        holding.held += amount
        client.held += amount
        held += amount
      }
      const addBacklog = (amount: number): void => {
        client.backlog += amount
        if (client.backlog === 0 && client.holdings.size === 0) clients.delete(address)
      }
      const account = {
        isOpen: true,
        take(amount: number) {
          add(amount)
          while (held > total) evictOne()
        },
        release(amount: number) {
          if (account.isOpen) add(-amount)
          else if (amount > 0) addBacklog(-amount)
        },
        close() {
          if (!client.holdings.delete(holding)) return
          account.isOpen = false
          addBacklog(holding.held)
          add(-holding.held)
        },
        hasBacklog: () => client.backlog > total / 4,
      }
      const holding: Holding = {
        held: 0,
        evict() {
          account.close()
          onEvicted()
        },
      }
      client.holdings.add(holding)
      clients.set(address, client)
      return account
    },
  }
}
