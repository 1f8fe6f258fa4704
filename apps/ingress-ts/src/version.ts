// The versions that `--version`, the startup log and the metrics report.

/** The version of ingress-ts. */
export const version = '0.11.0'

/** The ingress-nginx release whose flags, annotations and metrics ingress-ts implements. */
export const ingressNginxVersion = 'v1.15.1'
