apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: kube-system
resources:
  - rbac.yaml
  - corefile.yaml
  - deployment.yaml
  - availability.yaml
  - service.yaml
images:
  - name: coredns-ts
    newName: registry.example.org/kubewire/coredns-ts
    newTag: "0.11.0"
