// The package entry point `@kubewire/mini-apiserver/check-shape`. It exports `checkShape`, which checks an object for
// unknown fields and for values of the wrong type (`Misfit`).

export { type CheckedShape, checkShape, type Misfit, type UnknownField } from '@kubewire/kube-model/internal/api'
