// Environments in which a daemon finds `node:ffi` unusable, or reads a wrong `errno`.

/** Runs `change` on the module's exports, `ffi`, when the daemon loads them. */
function changeFfi(change: string) {
  const preload = `const { getBuiltinModule } = process
    process.getBuiltinModule = (name) => {
      if (name !== 'node:ffi') return getBuiltinModule(name)
      const ffi = { ...getBuiltinModule(name) }
      const changed = () => { throw new TypeError('the API has changed') }
      ${change}
      return ffi
    }`
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(preload)}` }
}

/** Replaces the C functions whose names match. `replacement` may use `changed`, which throws, and `real`. */
export function replaceFunctions(names: RegExp, replacement = 'changed') {
  return changeFfi(`const replace = (name, real) => (${names}.test(name) ? ${replacement} : real)
    ffi.DynamicLibrary = class extends ffi.DynamicLibrary {
      getFunction(name, signature) { return replace(name, super.getFunction(name, signature)) }
      getFunctions(all) { return Object.fromEntries(Object.keys(all).map((name) => [name, this.getFunction(name, all[name])])) }
    }`)
}

/** Faults that both daemons meet. */
export const brokenFfi = {
  'turned off': { NODE_OPTIONS: '--no-experimental-ffi' },
  forbidden: { NODE_OPTIONS: '--permission --allow-fs-read=* --allow-fs-write=* --allow-net --allow-child-process' },
  'rejecting a declaration': replaceFunctions(/^socket$/, 'changed()'),
  'rejecting a call': replaceFunctions(/^socket$/),
  'returning another type': replaceFunctions(/^socket$/, '(...values) => BigInt(real(...values))'),
}

/** Makes every reading of `errno` give this value. */
export function wrongErrno(value: number) {
  return changeFfi(`ffi.toArrayBuffer = () => Int32Array.of(${value}).buffer`)
}
