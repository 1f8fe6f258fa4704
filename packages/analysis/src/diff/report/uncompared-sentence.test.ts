import { expect, it } from 'vitest'
import { escapeMarkdown } from '../../report/escape.ts'
import { uncomparedSentence } from './uncompared-sentence.ts'

it.each([
  [
    'in prod: objects and files that were not rendered or read that differ: 2 (HelmRelease a/b (changed) [hosts[*].name, tls], HelmRelease a/c (added))',
    'In prod, HelmRelease a/b changed in hosts[*].name, tls, HelmRelease a/c was added. Kubewire could not render or read this.',
  ],
  ['changed files that nothing renders: 1 (old/web.yaml)', 'old/web.yaml changed. No environment renders this.'],
  ['removed files that no environment deployed: 1 (a.yaml)', 'Removed files that no environment deployed: a.yaml.'],
  ["the controller's ConfigMap", "The controller's ConfigMap."],
])('%s', (line, sentence) => {
  expect(uncomparedSentence(line)).toBe(sentence)
})

it('punctuation after a URL stays outside its code span', () => {
  expect(escapeMarkdown('(by http://a.test/b); http://c.test.')).toBe('(by `http://a.test/b`); `http://c.test`.')
})
