import { expect, it } from 'vitest'
import { canSuggestAsHarmless } from './access-words.ts'

it.each([
  ['values.hub.startTimeout', true],
  ['values.exporter.imagePullPolicy', true],
  ['chart.version', true],
  ['helmCharts[*].version', true],
  ['values.env.TZ', true],
  ['values.keycloak.replicas', true],
  ...['spec.chartRef.name', 'chart.chart', 'chart.repo', 'spec.chart.spec.chart', 'helmCharts[*].name'].map((path) => [
    path,
    false,
  ]),
  ...['spec.chart.spec.sourceRef.name', 'spec.sources[*].repoURL', 'spec.url'].map((path) => [path, false]),
  ...['env.ADMIN_TOKEN', 'values.apiKey', 'env.DB_PASS', 'values.env[*].value', 'stringData.URL'].map((path) => [
    path,
    false,
  ]),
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
