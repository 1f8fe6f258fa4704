// The version that `-version` and the startup lines print.

/** The version of coredns-ts. */
export const version = '0.11.0'

/**
 * The output of `-version`: the CoreDNS version that coredns-ts is compatible with, then the platform and the actual
 * versions.
 */
export const versionText: string = `CoreDNS-1.15.0\n${process.platform}/${process.arch}, node ${process.version}, coredns-ts ${version}`
