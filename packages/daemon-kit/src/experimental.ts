/** Calls `use` without Node's warning that an API is experimental, which an operator cannot act on. */
export function withoutExperimentalWarning<T>(use: () => T): T {
  const { emitWarning } = process
  process.emitWarning = new Proxy(emitWarning, {
    apply: (emit, self, args) => (args[1] === 'ExperimentalWarning' ? undefined : Reflect.apply(emit, self, args)),
  })
  try {
    return use()
  } finally {
    process.emitWarning = emitWarning
  }
}
