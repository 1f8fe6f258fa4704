import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, configMap, controllerDeployment, ingress } from '../../fixtures/objects.ts'

const release = (image, ...args) =>
  controllerDeployment('ingress-nginx', {
    image: `ingress-nginx/${image}`,
    args: ['/nginx-ingress-controller', ...args],
  })
const configured = (tag, data) => [
  release(`controller:${tag}`, '--configmap=edge/settings'),
  configMap('edge/settings', data),
]
const question = { to: 'http://shop.test/', isComplete: true }

describe('a snippet under ingress-nginx', () => {
  const rejected = 'fails at route: Ingress x metadata.annotations["nginx.ingress.kubernetes.io/configuration-snippet"]'
  const allowed = { 'allow-snippet-annotations': 'true' }

  itAnswers(
    [...app('a'), ingress('x', ['/ Prefix a'], { 'configuration-snippet': 'return 302 http://other.test/;' })],
    question,
    [
      ['0.51 applies', [release('controller:0.51.0')], {}, 'reaches', { notes: /ingress-nginx 0\.51/ }],
      ['1.8 applies', [release('controller-chroot:v1.8.4')], {}, 'reaches'],
      ['1.9 is ignored', [release('controller:v1.9.0')], {}, 'reaches a'],
      ['1.11 applies if snippets are allowed', configured('v1.11.3', allowed), {}, 'reaches'],
      [
        '1.11 is rejected at a lower risk level',
        configured('v1.11.3', { ...allowed, 'annotations-risk-level': 'High' }),
        {},
        rejected,
      ],
      [
        '1.12 needs the risk level too',
        configured('v1.12.0', allowed),
        {},
        rejected,
        { notes: /^(?![\s\S]*defaults)/ },
      ],
    ],
  )
})
