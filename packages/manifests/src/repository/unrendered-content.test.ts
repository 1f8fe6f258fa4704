import { expect, it } from 'vitest'
import { withTempRepository } from '../fixtures/repository.ts'
import { loadManifests } from '../index.ts'

const application = `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: shop}
spec:
  destination: {namespace: shop}
  sources:
    - {repoURL: 'https://charts.invalid', chart: shop, targetRevision: 1.0.0, helm: {valueFiles: [$values/shop.yaml]}}
    - {repoURL: 'https://git.invalid/shop', ref: values}
`

it('gives values with non-ASCII text the digest that snapshots of 0.8.0 have', () => {
  const files = { '.git/HEAD': '', 'k8s/app.yaml': application, 'shop.yaml': '\ufefftitle: Straße\n' }
  const { skipped } = withTempRepository(files, (root) => loadManifests([`${root}/k8s`]))
  expect(skipped.map(({ digest }) => digest)).toEqual(['96-znw7kh-3mqzzt'])
})
