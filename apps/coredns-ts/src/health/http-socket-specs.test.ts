import { expect, it } from 'vitest'
import { resolveHttpSocketSpecs } from './http-socket-specs.ts'

it.each([
  [['health :80', 'errors', 'ready 0.0.0.0:80', 'prometheus [::]:80'], ':80 health ready prometheus'],
  [['health :80', 'prometheus 127.0.0.1:81'], ':80 health; 127.0.0.1:81 prometheus@127.0.0.1'],
  [['prometheus [::ffff:127.0.0.1]:80', 'health :80'], ':80 prometheus@127.0.0.1 health'],
  [['ready [2001:DB8:0::1]:80'], '[2001:db8::1]:80 ready@2001:db8::1'],
  [['prometheus :80 web.yml', 'prometheus :80'], ':80 web.yml prometheus'],
  [['health :80', 'prometheus :80 web.yml'], 'plugin/prometheus: :80 is already in use with other TLS settings'],
])('maps the directives %j to the sockets or error: %s', async (lines, expected) => {
  const plugins = lines
    .map((line) => line.split(' '))
    .map(([name, address, tlsConfig]) => ({ definition: { name }, config: { address, tlsConfig } }))
  const printRoute = ({ plugin, address }) => (address ? `${plugin}@${address}` : plugin)
  const print = ([key, { webConfigPath: tlsConfig = [], servedPlugins: routes }]) =>
    [key, tlsConfig, routes.map(printRoute)].flat().join(' ')
  expect(
    await resolveHttpSocketSpecs({ blocks: [{ plan: { plugins } }] }).then(
      (specs) => [...specs].map(print).join('; '),
      ({ message }) => message,
    ),
  ).toBe(expected)
})
