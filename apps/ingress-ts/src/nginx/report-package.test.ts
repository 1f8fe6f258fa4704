import { createMetrics } from '@kubewire/daemon-kit'
import { expect, it, vi } from 'vitest'
import { reportNginxPackage } from './report-package.ts'

it.each([
  ['1.26.3', '1.26.3-3+deb13u12', '1.26.3-3+deb13u12'],
  ['1.30.1', '1.26.3-3+deb13u12', 'unknown'],
  ['1.26.3', '', 'unknown'],
])('for nginx %s and the installed package %j, reports the package as %s', async (version, installed, expected) => {
  const [metrics, info] = [createMetrics(), vi.fn()]
  await reportNginxPackage(version, metrics, { info }, async () => installed)
  expect(await metrics.text()).toContain(`kubewire_nginx_package_info{version="${version}",package="${expected}"} 1`)
  expect(info).toHaveBeenCalledWith('nginx', { version, package: expected })
})
