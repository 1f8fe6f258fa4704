// The entry `@kubewire/mini-apiserver/check-object`, which checks whether an API server would accept a new object.

export { checkMetadata, checkObject, type ObjectFault } from '@kubewire/kube-model/internal/api'
