import { describe } from 'vitest'
import { itAnswers } from '../fixtures/it-answers.ts'
import { pod, policy, service } from '../fixtures/objects.ts'

describe('a Pod that NetworkPolicy isolates', () => {
  const denied = 'fails at ingress: NetworkPolicy deny spec.ingress'
  itAnswers([pod('web', '10.1.0.5'), pod('client', '10.1.0.2'), policy('deny', '')], { from: 'pod/web' }, [
    ['reaches its own address', [], '10.1.0.5:8080', 'reaches web', { path: 'backend Pod web' }],
    ['reaches itself by a headless Service', [service('web', { clusterIP: 'None' })], 'svc/web:8080', 'reaches web'],
    ['does not reach itself by a cluster IP', [service('web')], 'svc/web:80', denied],
    ['does not reach another Pod', [], '10.1.0.2:8080', denied],
    ['is not reached from outside', [], { from: '198.51.100.7', to: '10.1.0.5:8080' }, denied],
  ])
})
