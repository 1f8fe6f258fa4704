import { expect, it } from 'vitest'
import { controllerSettings } from '../../fixtures/changes.ts'
import { controllerDeployment, controllerService, ingress } from '../../fixtures/objects.ts'
import { lint } from '../lint.ts'

const office = { 'allowlist-source-range': '10.0.0.0/8' }

it.each([
  ['Cluster', office, {}, 1],
  ['Local', office, {}, 0],
  ['Cluster', {}, {}, 0],
  ['Cluster', office, { 'use-proxy-protocol': 'true' }, 0],
])('the policy %s with %j and %j has %i notes', (externalTrafficPolicy, annotations, settings, length) => {
  const edge = [
    controllerDeployment('ingress-nginx'),
    controllerService('ingress-nginx', { externalTrafficPolicy }),
    controllerSettings(settings),
  ]
  const { findings, isClean } = lint([...edge, ingress('x', ['/ Prefix web'], annotations)], {
    only: ['client-address-lost'],
  })
  expect([findings.length, isClean]).toEqual([length, true])
})
