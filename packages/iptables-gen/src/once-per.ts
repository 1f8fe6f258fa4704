// Indexes of immutable rules, built when a simulation first needs them.

/** Computes a value once for each key, and keeps it as long as the key lives. */
export function oncePer<K extends object, V>(compute: (key: K) => V): (key: K) => V {
  const values = new WeakMap<K, V>()
  return (key) => values.get(key) ?? (values.set(key, compute(key)).get(key) as V)
}
