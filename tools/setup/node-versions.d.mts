/** Where the set-up installs a major version of Node. */
export declare function nodeProgram(major: number): string
