import { join } from 'node:path'
import { expect, it } from 'vitest'
import { withTempRepository } from '../fixtures/repository.ts'
import { findGeneratorSources } from './generator-sources.ts'

const sourcesOf = (files) =>
  withTempRepository(files, (root) =>
    findGeneratorSources(
      Object.keys(files).map((name) => join(root, name)),
      root,
    ),
  )
const idsOf = (files) => sourcesOf(files).map(({ id }) => id)

it.each([
  ...['jsonnet', 'libsonnet', 'cue', 'dhall', 'pkl', 'k', 'ncl'].map((ending) => [
    ending,
    'kind: "Ingress"',
    'panel: 1',
  ]),
  ...['j2', 'jinja', 'jinja2', 'gotmpl', 'tmpl', 'tpl', 'tftpl', 'yaml.in', 'yml.dist'].map((ending) => [
    ending,
    'kind: Service',
    'services: 1',
  ]),
  ['cue', 'NetworkPolicy', 'policy'],
  ['tf', '# a\nresource "helm_release" "a" {}', '# resource "helm_release" "a" {}'],
  ['tf', 'resource "kubernetes_service" "a" {}', 'resource "kubernetes_service_account" "a" {}'],
  ['tf', 'resource "kubernetes_service_v1" "a" {}', 'resource "aws_route" "a" {}'],
  ['nix', 'kubernetes.resources.ingresses', 'networking.defaultGateway'],
  ['nix', 'kubenix: ingress', 'kubenix: volumes'],
  ['py', 'from cdk8s import Chart\nIngress()', 'from flask import route'],
  ['py', '  import pulumi_kubernetes\nIngress()', '# import pulumi_kubernetes\nIngress()'],
  ['ts', "import * as k8s from '@pulumi/kubernetes'\nnew Ingress()", "import { Chart } from 'cdk8s'\nnew Job()"],
  ['go', 'import (\n\t"github.com/cdk8s-team/cdk8s-core-go"\n)\nIngress()', 'import "net/http"\nroute()'],
])('a file .%s with %j is named, and one with %j is not', (ending, generating, other) => {
  const name = `a.${ending}`
  expect([idsOf({ [name]: generating, [`${name}.d/notes`]: generating }), idsOf({ [name]: other })]).toEqual([
    [name],
    [],
  ])
})

it.each([
  [{ 'a.jsonnet': 'ingress', 'b.libsonnet': 'public: true', 'c.cue': 'public: true' }, ['a.jsonnet', 'b.libsonnet']],
  [{ 'a.tf': 'resource "helm_release" "a" {}', 'b.tfvars': 'public = true' }, ['a.tf', 'b.tfvars']],
  [{ 'a.j2': 'ingress', 'b.j2': 'disk' }, ['a.j2']],
  [{ 'a.nix': 'kubenix ingress', 'b.nix': 'disk' }, ['a.nix']],
  [{ 'a.py': 'import cdk8s\nIngress()', 'b.py': 'disk' }, ['a.py']],
])('of %j, those that may hold settings are named too: %j', (files, ids) => {
  expect(idsOf(files)).toEqual(ids)
})

it('each has a digest of its text', () => {
  const filesOf = (text) => ({ 'a.jsonnet': 'ingress', 'b.libsonnet': text, 'c.j2': `ingress ${text}` })
  const [before, after] = ['a', 'b'].map((text) => sourcesOf(filesOf(text)))
  expect(after.map(({ reason, digest }, at) => [reason, digest === before[at].digest])).toEqual([
    ['not-manifest', true],
    ['not-manifest', false],
    ['not-manifest', false],
  ])
})
