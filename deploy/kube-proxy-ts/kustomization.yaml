apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: kube-system
resources:
  - rbac.yaml
  - daemonset.yaml
# The ConfigMap's name gets a hash of its content, so that a change rolls the DaemonSet.
configMapGenerator:
  - name: kube-proxy-ts
    files: [config.conf]
images:
  - name: kube-proxy-ts
    newName: registry.example.org/kubewire/kube-proxy-ts
    newTag: "0.11.0"
