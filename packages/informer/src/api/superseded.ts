// The abort reason of a request whose result is no longer needed, because the server has answered another one. Unlike
// a timeout, it is no sign of a stuck connection. The reason is not part of the public API.

// A registered symbol, because a program may load both the CommonJS and the ES modules of this package.
export const superseded: symbol = Symbol.for('kubewire.superseded')
