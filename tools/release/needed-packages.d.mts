// Types of needed-packages.mjs for tests.

/** The directories of these packages and of those that they depend on; of all packages if none is named. */
export declare function neededPackages(names: readonly string[]): string[]
