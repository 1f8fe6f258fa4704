// The entry `check-shape`: whether an object has the shape of its type.

export { type CheckedShape, checkShape, type Misfit, type UnknownField } from '@kubewire/kube-model/internal/api'
