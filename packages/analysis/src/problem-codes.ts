// The codes of the problems that the offline tools report about their input, such as invalid objects and inferred
// values. A retired code is never reused.

/** A one-line description of each code. `docs/errors.md` is generated from this table. */
export const cliProblemCodes = {
  CLI_ASSUMED_ADDRESS: 'A Service has no cluster IP, as is usual in manifests. An address is assumed.',
  CLI_ASSUMED_ENDPOINTS:
    'A Service has no EndpointSlice. Endpoints are inferred from Pods, workloads or the v1 Endpoints of the same name.',
  CLI_COREFILE: 'The Corefile is invalid, so `kubewire ui` cannot trace DNS queries.',
  CLI_DUPLICATE_KEY: 'A YAML or JSON mapping repeats a key with another value. The last value is used, as by kubectl.',
  CLI_DUPLICATE_OBJECT: 'Two documents define the same kind, namespace and name. The last definition is used.',
  CLI_NOT_OURS: 'An Ingress has no class, or the class of another controller. It is ignored.',
  CLI_NOT_RENDERED:
    'No kustomization of a directory renders. Their bases are read instead, if kubectl is installed and renders those.',
  CLI_NO_PODS: 'The selector of a Service matches no Pod or workload in the files.',
  CLI_OBJECT_SHAPE:
    'The API server would reject the object: for example, a value has the wrong type or the name is missing.',
  CLI_INVALID_VALUE:
    'A ConfigMap, Secret or IngressClass fails API validation. It is used as it stands, and `lint` gives a note.',
  CLI_REFUSED: 'A Service, Ingress or EndpointSlice fails API validation. The message is that of the API server.',
  CLI_SUPPRESSION: 'A lint suppression annotation lacks a valid rule name, date or reason. It has no effect.',
  CLI_UNKNOWN_FIELD:
    'An object has an unknown field, usually a typo. The field is ignored here; `kubectl apply` rejects the object.',
  CLI_UNRESOLVED_VARIABLE:
    'A variable without a value makes an object unreadable, in a file that was passed by name. Give the value under `variables` in kubewire.yaml.',
} as const
