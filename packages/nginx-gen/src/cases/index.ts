// The entry point `@kubewire/nginx-gen/cases`: the format of Ingress test scenarios, and the code that runs them
// without nginx.

// Adds the uid and creation time that an API server would give a scenario's objects.
export { createObjectCompleter } from './complete-objects.ts'
// Checks a rendered nginx.conf against a scenario's assertions.
export { checkConfigFacts } from './config-facts.ts'
// Expands placeholders such as `{{cert:NAME}}` in a scenario's strings.
export { fillPlaceholders } from './fill-placeholders.ts'
// Compare an actual value with an expected one, which is literal text or a `/regex/`.
export { fits, holds } from './fits.ts'
// The scenario format. An `IngressCase` is one scenario.
export {
  type AdmissionSpec,
  type BackendSpec,
  type CertificateSpec,
  type CookieSpec,
  type ExpectSpec,
  type IngressCase,
  isIngressCase,
  type KeyPair,
  type MetricSpec,
  type RequestSpec,
  type SeenSpec,
  type StepSpec,
} from './ingress-case.ts'
// Run a whole scenario, or one of its requests (a "probe"), in a simulation of nginx.
export { ingressCaseText, runIngressCase } from './run-ingress-case.ts'
export { simulateProbe } from './simulate-probe.ts'
