// What `-version` and the start print.

/** The version of this program. */
export const version = '0.4.0'

/** The version of CoreDNS whose behaviour this program has, and its own. */
export const versionText: string = `CoreDNS-1.15.0\n${process.platform}/${process.arch}, node ${process.version}, coredns-ts ${version}`
