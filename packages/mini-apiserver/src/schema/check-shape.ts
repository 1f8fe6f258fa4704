// The entry `@kubewire/mini-apiserver/check-shape`, which checks an object for unknown fields and values of the wrong
// type.

export { type CheckedShape, checkShape, type Misfit, type UnknownField } from '@kubewire/kube-model/internal/api'
