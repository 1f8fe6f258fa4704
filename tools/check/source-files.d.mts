/** The files of a checkout that are committed or could be, relative to `root`. */
export declare function sourceFiles(root: string): readonly string[]
