// The schema of the storage/v1 API types, with which mini-apiserver and the manifest checks decode objects. Each entry
// lists the fields of one type as `name:protobufNumber type`; ../parse-table.ts explains the notation. Source:
// k8s.io/api 0.37 storage/v1 types.go.

export const storageTypes: { readonly [type: string]: string } = {
  StorageClass:
    'metadata:1 meta.ObjectMeta!; provisioner:2 string!; parameters:3 {}string; reclaimPolicy:4 *string; mountOptions:5 []string; allowVolumeExpansion:6 *bool; volumeBindingMode:7 *string; allowedTopologies:8 []core.TopologySelectorTerm',
}
