// The charts as the release script publishes them. `npm run e2e` pushes and installs them.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { stageChart } from '../../tools/release/stage-chart.mjs'
import { at, hasHelm, one, render, root } from './render-chart.ts'

function renderPublished(daemon, registry, values = {}, chartName = daemon) {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-published-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const chart = stageChart(daemon, directory, { registry, tag: '7.8.0-r1', chartVersion: '7.8.1', chartName })
  const args = ['template', 'demo', chart, '--kube-version', '1.37.0', '-f', '-']
  return execFileSync('helm', args, { input: JSON.stringify(values), encoding: 'utf8' })
}

const imagesOf = (...args) => [...new Set(renderPublished(...args).match(/(?<=image: ")[^"]+/g))]

describe.runIf(hasHelm)('the charts', () => {
  describe.each([
    ['coredns-ts', (image) => ({ image })],
    ['kube-proxy-ts', (image) => ({ image })],
    ['ingress-ts', (image) => ({ controller: { image } })],
  ])('%s', (daemon, withImage) => {
    it.each(['ghcr.test/team/kubewire', '127.0.0.1:5000'])('names the pushed image in %s', (registry) => {
      expect(imagesOf(daemon, registry)).toEqual([`${registry}/${daemon}:7.8.0-r1`])
    })

    it("lets a team's own image win", () => {
      expect(imagesOf(daemon, 'ghcr.test/a', withImage({ repository: 'own.test/b', tag: 'c' }))).toEqual([
        'own.test/b:c',
      ])
    })

    it.each([
      ['7.8.0', true],
      [7.8, true],
      ['v1.11.3', true],
      ['7.8.0-r10', true],
      ['7.8.0-r1', false],
      ['v7.8.0-r1-own', false],
      ['4d7ba9f', false],
      ['', false],
    ])('warns that the tag %j is another version: %s', (tag, isReported) => {
      const text = renderPublished(daemon, 'ghcr.test/a', withImage({ tag }))
      expect(/kubewire\/differences:.*image\.tag/.test(text)).toBe(isReported)
      expect(text).toContain(`/${daemon}:${tag || '7.8.0-r1'}"`)
    })

    it.each([
      ['7.8.0', true],
      ['7.7', true],
      ['7.7.10-r3', true],
      ['7.8', false],
      ['7.8.0-r2', false],
      ['7.10.0', false],
    ])('advises to clear the tag %j only if that is an upgrade: %s', (tag, isOlder) => {
      expect(renderPublished(daemon, 'ghcr.test/a', withImage({ tag })).includes('leave the tag empty')).toBe(isOlder)
    })

    it('gives the same objects under the name that it has on Docker Hub', () => {
      const objects = (name) => renderPublished(daemon, 'ghcr.test/a', {}, name).replaceAll(/^# Source.*/gm, '')
      expect(objects(`${daemon}-chart`)).toBe(objects(daemon))
    })

    it('names the full version in a checkout', () => {
      const { version } = JSON.parse(readFileSync(join(root, 'apps/kubewire/package.json'), 'utf8'))
      expect(JSON.stringify(render(daemon))).toContain(`/${daemon}:${version}"`)
    })
  })

  it.each([
    ['coredns-ts', { image: { repository: 'coredns/coredns', tag: '1.15.0' } }],
    ['ingress-ts', { controller: { image: { registry: 'registry.k8s.io', image: 'ingress-nginx/controller' } } }],
  ])("%s puts the pushed image in place of upstream's", (daemon, values) => {
    expect(imagesOf(daemon, 'ghcr.test/a', values)).toEqual([`ghcr.test/a/${daemon}:7.8.0-r1`])
    expect(renderPublished(daemon, 'ghcr.test/a', values)).not.toContain('kubewire/differences')
  })

  it('give the label by which kubeadm finds CoreDNS to the Pods, and not to the Deployment', () => {
    const deployment = one(render('coredns-ts', { k8sAppLabelOverride: 'kube-dns' }), 'Deployment')
    const places = ['metadata.labels', 'spec.selector.matchLabels', 'spec.template.metadata.labels']
    expect(places.map((place) => at(deployment, `${place}.k8s-app`))).toEqual([undefined, 'kube-dns', 'kube-dns'])
  })
})
