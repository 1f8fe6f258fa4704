// The schema of the rbac/v1 API types, with which mini-apiserver and the manifest checks decode objects. Each entry
// lists the fields of one type as `name:protobufNumber type`; ../parse-table.ts explains the notation. Source:
// k8s.io/api 0.37 rbac/v1 types.go.

export const rbacTypes: { readonly [type: string]: string } = {
  AggregationRule: 'clusterRoleSelectors:1 []meta.LabelSelector',
  ClusterRole: 'metadata:1 meta.ObjectMeta!; rules:2 []PolicyRule!; aggregationRule:3 *AggregationRule',
  ClusterRoleBinding: 'metadata:1 meta.ObjectMeta!; subjects:2 []Subject; roleRef:3 RoleRef!',
  PolicyRule:
    'verbs:1 []string!; apiGroups:2 []string; resources:3 []string; resourceNames:4 []string; nonResourceURLs:5 []string',
  Role: 'metadata:1 meta.ObjectMeta!; rules:2 []PolicyRule!',
  RoleBinding: 'metadata:1 meta.ObjectMeta!; subjects:2 []Subject; roleRef:3 RoleRef!',
  RoleRef: 'apiGroup:1 string!; kind:2 string!; name:3 string!',
  Subject: 'kind:1 string!; apiGroup:2 string; name:3 string!; namespace:4 string',
}
