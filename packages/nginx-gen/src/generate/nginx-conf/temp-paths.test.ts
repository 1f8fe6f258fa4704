import { expect, it } from 'vitest'
import { renderTempPaths } from './temp-paths.ts'

it.each([
  ['', 'client_body proxy fastcgi uwsgi scgi'],
  ['uwsgi_temp_path /tmp/own;', 'client_body proxy fastcgi scgi'],
  ['server { uwsgi_temp_path /tmp/own; } # scgi_temp_path', 'client_body proxy fastcgi uwsgi scgi'],
])('with the http-snippet %j, sets the temporary paths for %s', (snippet, expected) => {
  expect(
    renderTempPaths(String, snippet)
      .map(({ name }) => name.replace('_temp_path', ''))
      .join(' '),
  ).toBe(expected)
})
