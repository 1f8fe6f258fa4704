apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ingress-ts
resources:
  - namespace.yaml
  - rbac.yaml
  - class.yaml
  - deployment.yaml
  - availability.yaml
  - service.yaml
images:
  - name: ingress-ts
    newName: registry.example.org/kubewire/ingress-ts
    newTag: "0.11.0"
