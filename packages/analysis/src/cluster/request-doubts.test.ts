import { expect, it } from 'vitest'
import { ingress, object } from '../fixtures/objects.ts'
import { toInput } from '../input/to-input.ts'
import { resolveCluster } from './resolve-cluster.ts'

function findRequestUncertainty({ objects, skipped }, request, isServed) {
  const served = isServed ? [ingress('a', ['/ Prefix a'], {}, { host: 'shop.test' })] : []
  return resolveCluster({ ...toInput([...objects, ...served]), skipped }).doubts.request(request)[0]?.what
}

const traefik = object('traefik.io/v1alpha1 IngressRoute', 'r', { routes: [{ match: 'Host(`shop.test`)' }] })
const skipping = (reason, digest) => ({ objects: [], skipped: [{ name: 'the chart', reason, digest }] })

it.each([
  ['a route of another API names the host', { objects: [traefik] }, true, /IngressRoute default\/r .*shop\.test/],
  ['nothing serves the host, and a chart is not rendered', skipping('chart', 'abc'), false, /the chart .*shop\.test/],
])('a request is in doubt if %s', (_, input, isServed, doubt) => {
  expect(findRequestUncertainty(input, { host: 'Shop.test:8080' }, isServed)).toMatch(doubt)
})

it.each([
  ['nothing was skipped', { objects: [] }, false],
  ['something serves the host', skipping('chart', 'abc'), true],
  ['what was skipped has no effect on networking', skipping('chart'), false],
  ['what was skipped is encrypted', skipping('encrypted', 'abc'), false],
  ['what was skipped is no manifest', skipping('not-manifest', 'abc'), false],
])('a request is not in doubt if %s', (_, input, isServed) => {
  expect(findRequestUncertainty(input, { host: 'shop.test' }, isServed)).toBeUndefined()
})
