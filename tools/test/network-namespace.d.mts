// Types of network-namespace.mjs.

export declare function inOwnNetwork(command: readonly string[]): [string, ...string[]]
export declare function canHaveOwnNetwork(): boolean
