// Types of system-packages.mjs for its test.

/** Debian 12 package → what needs it. */
export declare const systemPackages: ReadonlyMap<string, string>
/** The same for what only the tests need. */
export declare const testPackages: ReadonlyMap<string, string>
/** The same for building the images. */
export declare const imagePackages: ReadonlyMap<string, string>
/** Installs what is missing if that is possible here, and returns what is still missing. */
export declare function installMissingPackages(
  say: (line: string) => void,
  wanted?: ReadonlyMap<string, string>,
): readonly string[]
/** PATH with the sbin directories. */
export declare function withSbin(path?: string): string
export const installScript: string
