// The schema of the authorization/v1 API types, for decoding objects in this project's API server and manifest checks.
// Each entry lists the fields of one type as `name:protobufNumber type`. In a type, `*` marks a pointer, `[]` a list,
// `{}` a map with string keys, and `!` a field that is serialized even if empty (no `omitempty` in Go). The prefix
// `meta.` names a type of meta/v1. Parsed by ../parse-table.ts.
// Source: k8s.io/api 0.37 authorization/v1 types.go.

export const authorizationTypes: { readonly [type: string]: string } = {
  FieldSelectorAttributes: 'rawSelector:1 string; requirements:2 []meta.FieldSelectorRequirement',
  LabelSelectorAttributes: 'rawSelector:1 string; requirements:2 []meta.LabelSelectorRequirement',
  LocalSubjectAccessReview:
    'metadata:1 meta.ObjectMeta!; spec:2 SubjectAccessReviewSpec!; status:3 SubjectAccessReviewStatus!',
  NonResourceAttributes: 'path:1 string; verb:2 string',
  NonResourceRule: 'verbs:1 []string!; nonResourceURLs:2 []string',
  ResourceAttributes:
    'namespace:1 string; verb:2 string; group:3 string; version:4 string; resource:5 string; subresource:6 string; name:7 string; fieldSelector:8 *FieldSelectorAttributes; labelSelector:9 *LabelSelectorAttributes',
  ResourceRule: 'verbs:1 []string!; apiGroups:2 []string; resources:3 []string; resourceNames:4 []string',
  SelfSubjectAccessReview:
    'metadata:1 meta.ObjectMeta!; spec:2 SelfSubjectAccessReviewSpec!; status:3 SubjectAccessReviewStatus!',
  SelfSubjectAccessReviewSpec:
    'resourceAttributes:1 *ResourceAttributes; nonResourceAttributes:2 *NonResourceAttributes',
  SelfSubjectRulesReview:
    'metadata:1 meta.ObjectMeta!; spec:2 SelfSubjectRulesReviewSpec!; status:3 SubjectRulesReviewStatus!',
  SelfSubjectRulesReviewSpec: 'namespace:1 string',
  SubjectAccessReview:
    'metadata:1 meta.ObjectMeta!; spec:2 SubjectAccessReviewSpec!; status:3 SubjectAccessReviewStatus!',
  SubjectAccessReviewSpec:
    'resourceAttributes:1 *ResourceAttributes; nonResourceAttributes:2 *NonResourceAttributes; user:3 string; groups:4 []string; extra:5 {}[]string; uid:6 string',
  SubjectAccessReviewStatus: 'allowed:1 bool!; denied:4 bool; reason:2 string; evaluationError:3 string',
  SubjectRulesReviewStatus:
    'resourceRules:1 []ResourceRule!; nonResourceRules:2 []NonResourceRule!; incomplete:3 bool!; evaluationError:4 string',
}
