// The schema of the autoscaling/v2 API types, used to decode objects in API requests and in manifests.
// Source: k8s.io/api 0.37 autoscaling/v2 types.go.
//
// Each entry lists the fields of one type as `name:protobufNumber type`. As in Go, `*` is a pointer (the field may be
// absent) and `[]` is a list. `!` means no `omitempty`. `~key` and `@key` name the key of a list's items for strategic
// merge patch and server-side apply, respectively. ../parse-table.ts parses this notation.

export const autoscalingV2Types: { readonly [type: string]: string } = {
  ContainerResourceMetricSource: 'name:1 string!; target:2 MetricTarget!; container:3 string!',
  ContainerResourceMetricStatus: 'name:1 string!; current:2 MetricValueStatus!; container:3 string!',
  CrossVersionObjectReference: 'kind:1 string!; name:2 string!; apiVersion:3 string',
  ExternalMetricSource: 'metric:1 MetricIdentifier!; target:2 MetricTarget!',
  ExternalMetricStatus: 'metric:1 MetricIdentifier!; current:2 MetricValueStatus!',
  HPAScalingPolicy: 'type:1 string!; value:2 int!; periodSeconds:3 int!',
  HPAScalingRules:
    'stabilizationWindowSeconds:3 *int; selectPolicy:1 *string; policies:2 []HPAScalingPolicy; tolerance:4 *Quantity',
  HorizontalPodAutoscaler:
    'metadata:1 meta.ObjectMeta!; spec:2 HorizontalPodAutoscalerSpec!; status:3 HorizontalPodAutoscalerStatus!',
  HorizontalPodAutoscalerBehavior: 'scaleUp:1 *HPAScalingRules; scaleDown:2 *HPAScalingRules',
  HorizontalPodAutoscalerCondition:
    'type:1 string!; status:2 string!; lastTransitionTime:3 Time!; reason:4 string; message:5 string; observedGeneration:6 *long',
  HorizontalPodAutoscalerSpec:
    'scaleTargetRef:1 CrossVersionObjectReference!; minReplicas:2 *int; maxReplicas:3 int!; metrics:4 []MetricSpec; behavior:5 *HorizontalPodAutoscalerBehavior',
  HorizontalPodAutoscalerStatus:
    'observedGeneration:1 *long; lastScaleTime:2 *Time; currentReplicas:3 int; desiredReplicas:4 int!; currentMetrics:5 []MetricStatus!; conditions:6 []HorizontalPodAutoscalerCondition~type@type',
  MetricIdentifier: 'name:1 string!; selector:2 *meta.LabelSelector',
  MetricSpec:
    'type:1 string!; object:2 *ObjectMetricSource; pods:3 *PodsMetricSource; resource:4 *ResourceMetricSource; containerResource:7 *ContainerResourceMetricSource; external:5 *ExternalMetricSource',
  MetricStatus:
    'type:1 string!; object:2 *ObjectMetricStatus; pods:3 *PodsMetricStatus; resource:4 *ResourceMetricStatus; containerResource:7 *ContainerResourceMetricStatus; external:5 *ExternalMetricStatus',
  MetricTarget: 'type:1 string!; value:2 *Quantity; averageValue:3 *Quantity; averageUtilization:4 *int',
  MetricValueStatus: 'value:1 *Quantity; averageValue:2 *Quantity; averageUtilization:3 *int',
  ObjectMetricSource:
    'describedObject:1 CrossVersionObjectReference!; target:2 MetricTarget!; metric:3 MetricIdentifier!',
  ObjectMetricStatus:
    'metric:1 MetricIdentifier!; current:2 MetricValueStatus!; describedObject:3 CrossVersionObjectReference!',
  PodsMetricSource: 'metric:1 MetricIdentifier!; target:2 MetricTarget!',
  PodsMetricStatus: 'metric:1 MetricIdentifier!; current:2 MetricValueStatus!',
  ResourceMetricSource: 'name:1 string!; target:2 MetricTarget!',
  ResourceMetricStatus: 'name:1 string!; current:2 MetricValueStatus!',
}
