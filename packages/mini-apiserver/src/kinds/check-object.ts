// The entry `check-object`: whether the server would take a new object.

export { checkMetadata, checkObject, type ObjectFault } from '@kubewire/kube-model/internal/api'
