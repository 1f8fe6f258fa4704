import { ingress } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { renderShop, serverLines } from '../../fixtures/shop.ts'

const annotations = { 'from-to-www-redirect': 'true' }

describe('from-to-www-redirect', () => {
  it('redirects www.tea.example to tea.example, with the port and without a trailing slash', () => {
    expect(serverLines(renderShop({ annotations }), 'www.tea.example')).toContain(
      'return 308 $pass_access_scheme://tea.example:$pass_server_port$slashless_uri',
    )
  })

  it('redirects tea.example to the host www.tea.example', () => {
    expect(serverLines(renderShop({ annotations, host: 'www.tea.example' }), 'tea.example').join()).toContain(
      '://www.tea.example:',
    )
  })

  it('does not redirect a name that another Ingress serves', () => {
    const other = ingress('shop/www', { rules: [{ host: 'www.tea.example' }] })
    expect(renderShop({ annotations, objects: [other] }).translation.value.wwwRedirects).toEqual([])
  })
})
