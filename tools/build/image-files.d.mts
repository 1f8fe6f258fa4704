/** Writes the files of a daemon's image to `dir`, which is emptied first. */
export declare function writeImageFiles(name: string, dir: string): Promise<void>
