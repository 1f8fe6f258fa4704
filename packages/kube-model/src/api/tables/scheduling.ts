// The schema of the scheduling/v1 API types, with which mini-apiserver and the manifest checks decode objects. Each
// entry lists the fields of one type as `name:protobufNumber type`; ../parse-table.ts explains the notation. Source:
// k8s.io/api 0.37 scheduling/v1 types.go.

export const schedulingTypes: { readonly [type: string]: string } = {
  PriorityClass:
    'metadata:1 meta.ObjectMeta!; value:2 int!; globalDefault:3 bool; description:4 string; preemptionPolicy:5 *string',
}
