// For `node --require`: imitates macOS, which has no /proc or /sys. Only this checkout's code sees the platform "darwin",
// because dependencies must keep their Linux binaries.

const fs = require('node:fs')
const { syncBuiltinESMExports } = require('node:module')
const { resolve } = require('node:path')

const checkout = resolve(__dirname, '../..')

Object.defineProperty(process, 'platform', {
  get() {
    const caller = new Error().stack.split('\n')[2] ?? ''
    return caller.includes(checkout) && !caller.includes('node_modules') ? 'darwin' : 'linux'
  },
})

for (const name of ['access', 'exists', 'open', 'readdir', 'readFile', 'readlink', 'stat']) {
  hideKernelFiles(fs, name)
  hideKernelFiles(fs, `${name}Sync`)
  if (name in fs.promises) hideKernelFiles(fs.promises, name)
}
syncBuiltinESMExports()

function hideKernelFiles(functions, name) {
  functions[name] = new Proxy(functions[name], {
    apply: (original, self, [path, ...rest]) =>
      original.call(self, /^\/(?:proc|sys)(?:\/|$)/.test(path) ? `/nonexistent${path}` : path, ...rest),
  })
}
