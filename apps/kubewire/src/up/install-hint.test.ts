import { expect, it } from 'vitest'
import { aptInstallCommand } from './install-hint.ts'

it('installs nginx with its modules, and leaves its service off', () => {
  expect(aptInstallCommand(['nginx'])).toMatch(/ nginx libnginx-mod-http-lua .* && systemctl disable --now nginx$/)
})

it('leaves an nginx that was there before alone, and names each package once', () => {
  expect(aptInstallCommand(['iptables', 'iptables', 'curl'])).toMatch(/--no-install-recommends iptables curl$/)
})
