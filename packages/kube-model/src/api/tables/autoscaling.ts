// The schema of the autoscaling/v1 API types, with which mini-apiserver and the manifest checks decode objects. Each
// entry lists the fields of one type as `name:protobufNumber type`; ../parse-table.ts explains the notation. Source:
// k8s.io/api 0.37 autoscaling/v1 types.go.

export const autoscalingTypes: { readonly [type: string]: string } = {
  Scale: 'metadata:1 meta.ObjectMeta!; spec:2 ScaleSpec!; status:3 ScaleStatus!',
  ScaleSpec: 'replicas:1 int',
  ScaleStatus: 'replicas:1 int!; selector:2 string',
}
