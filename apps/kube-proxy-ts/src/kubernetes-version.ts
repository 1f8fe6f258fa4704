/**
 * The kube-proxy release that this program is compatible with. It is reported by `--version` and `/statusz`.
 */
export const kubernetesVersion = '1.37.2'
