import { snapshotOf } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import { planCorefile, resolveCorefile } from './corefile.ts'

const resolve = (data) =>
  resolveCorefile(
    snapshotOf([
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'coredns', namespace: 'kube-system' }, data },
    ]),
    undefined,
  )

it('ignores the imports if only they need an unknown plugin', () => {
  const Corefile = '. {\n  errors\n  import *.override\n}\n'
  const { runnable, note } = resolve({ Corefile, 'a.override': 'unbound\n' })
  expect(runnable).toMatchObject({ text: Corefile })
  expect(runnable.files).toEqual({})
  expect(note).toContain('imports are ignored')
})

it("assumes kubeadm's Corefile if the cluster's own needs an unknown plugin", () => {
  const { runnable, note } = resolve({ Corefile: '. {\n  unbound\n}\n' })
  expect(runnable.fileName).toBe('the default kubeadm Corefile')
  expect(note).toContain('unbound')
})

it.each(['extra.conf', '/etc/coredns/./extra.conf', '/etc//coredns/extra.conf', '../coredns/*.conf'])(
  'finds a key of the ConfigMap for import %s',
  (pattern) => {
    const corefile = { text: `. {\n  import ${pattern}\n}\n`, fileName: 'ConfigMap kube-system/coredns' }
    expect(planCorefile({ ...corefile, files: { '/etc/coredns/extra.conf': 'whoami\n' } })).toMatchObject({
      problems: [],
      missingInputs: new Set(),
    })
  },
)

it('reports an import from another directory as missing', () => {
  const files = { '/etc/coredns/extra.conf': 'whoami\n' }
  const { missingInputs } = planCorefile({ text: '. {\n  import ../*.conf\n}\n', fileName: 'Corefile', files })
  expect([...missingInputs]).toEqual(['import ../*.conf'])
})
