// The entry point `@kubewire/nginx-gen/cases`: the format of Ingress test scenarios, and the code that runs them
// without nginx.

export { createObjectCompleter } from './complete-objects.ts'
// Assertions and the scenario format
export { checkConfigFacts } from './config-facts.ts'
export { fillPlaceholders, type PlaceholderValues } from './fill-placeholders.ts'
export { fits, holds } from './fits.ts'
export {
  type AdmissionSpec,
  type BackendSpec,
  type CertificateSpec,
  type ConfigSpec,
  type CookieSpec,
  type ExpectSpec,
  type IngressCase,
  ingressCaseKeys,
  isIngressCase,
  type KeyPair,
  type MetricSpec,
  type RequestSpec,
  type SeenSpec,
  type StatusSpec,
  type StepSpec,
} from './ingress-case.ts'
// Runners
export { ingressCaseText, runIngressCase } from './run-ingress-case.ts'
export { type SimulatedWorld, simulateProbe } from './simulate-probe.ts'
