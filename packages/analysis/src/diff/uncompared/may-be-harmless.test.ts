import { expect, it } from 'vitest'
import { canSuggestAsHarmless } from './may-be-harmless.ts'

it.each([
  ['values.hub.startTimeout', true],
  ['values.exporter.imagePullPolicy', true],
  ['values.redis.auth.enabled', false],
  ['values.redis.networkPolicy.enabled', false],
  ['values.prometheus.service.type', false],
  ['values.from[*].ipBlock.except[*]', false],
  ['values.websecure.middlewares[*]', false],
  ['data["users.anonymous.enabled"]', false],
  ['spec.rules[*].http.paths[*].path', false],
  ['spec.snippets[*].value', false],
  ['files["kustomization.yaml"].patches[*].patch', false],
  ['values.controller.config.use-forwarded-headers', false],
])('%s: %s', (path, expected) => expect(canSuggestAsHarmless(path)).toBe(expected))
