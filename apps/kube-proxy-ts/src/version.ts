// The version of kube-proxy-ts, for the startup log and the User-Agent header.

/** Must match the version in package.json. */
export const version = '0.11.0'
