/**
 * The kube-proxy release that this program is compatible with. It is reported by `--version`, `/statusz` and
 * `kubernetes_build_info`.
 */
export const kubernetesVersion = '1.37.2'
