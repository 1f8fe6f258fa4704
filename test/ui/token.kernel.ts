// Only the user who started `kubewire ui` can read the cluster.

import { describe, expect, test } from 'vitest'
import { whyNoBrowser } from './browser.ts'
import { createDirectory, examples, heading, startUi, traceLink, useBrowser } from './session.ts'

const files = {
  'secrets.yaml': `
{apiVersion: v1, kind: ConfigMap, metadata: {name: api}, data: {URL: 'postgres://shop:map-example@db/shop'}}
---
{apiVersion: v1, kind: Secret, metadata: {name: api}, data: {password: c2VjcmV0LWV4YW1wbGU=}}`,
}
const tea = traceLink('name', { name: 'tea.shop.svc.cluster.local' })

describe.skipIf(whyNoBrowser !== undefined)('the token', () => {
  const session = useBrowser()

  test('every response with data needs it, and Secrets stay redacted', async () => {
    const { url, base } = await startUi(createDirectory(files).path, '-f', '.')
    const { search } = new URL(url)
    for (const path of ['cluster.json', 'generation', 'position']) {
      for (const query of ['', '?token=', `?token=${'0'.repeat(48)}`, search.slice(0, -1)])
        expect((await fetch(`${base}${path}${query}`)).status).toBe(403)
      expect((await fetch(`${base}${path}${search}`)).status).toBe(200)
    }
    const text = await (await fetch(`${base}cluster.json${search}`)).text()
    expect(text).toContain('map-example')
    expect(text).not.toContain('c2VjcmV0LWV4YW1wbGU')
  })

  test('a link has none, works after the printed URL was opened, and otherwise says what to open', async () => {
    const { page, context } = session
    const { url, base } = await startUi(examples, '-f', 'shop')
    await page.goto(`${base}${tea}`)
    await page.getByRole('alert').getByText('Open the URL that kubewire ui printed').waitFor()
    expect(await page.locator('body').innerText()).not.toContain('10.96')
    const other = await context.newPage()
    await other.goto(`${url}${tea}`)
    await heading(other, 'Answers 10.96.10.1')
    expect(other.url()).toBe(`${base}${tea}`)
    await heading(page, 'Answers 10.96.10.1')
    expect(await context.cookies()).toEqual([])
    // A URL of an earlier server, from the browser's history, does not replace the valid token.
    await other.goto(`${base}?token=outdated${tea}`)
    await heading(other, 'Answers 10.96.10.1')
  })

  test('a reload before the first response keeps it', async () => {
    const { page } = session
    await page.route('**/generation?*', () => {})
    await page.goto(`${(await startUi(examples, '-f', 'shop')).url}${tea}`)
    await page.unrouteAll()
    await page.reload()
    await heading(page, 'Answers 10.96.10.1')
  })

  test('two servers work side by side, each with its own', async () => {
    const { page } = session
    const [shop, ci] = [await startUi(examples, '-f', 'shop'), await startUi(examples, '-f', 'ci/manifests')]
    expect((await fetch(`${ci.base}cluster.json${new URL(shop.url).search}`)).status).toBe(403)
    for (const [address, name] of [
      [shop.url, 'tea'],
      [ci.url, 'web'],
      [shop.base, 'tea'],
      [ci.base, 'web'],
    ]) {
      await page.goto(address)
      await page.getByRole('button', { name: `Show Service shop/${name}`, exact: true }).waitFor()
    }
  })

  test('the printed URL works in a browser that forbids storage', async () => {
    const { page } = session
    await page.addInitScript(
      `Object.defineProperty(window, 'localStorage', { get() { throw new DOMException('', 'SecurityError') } })`,
    )
    await page.goto(`${(await startUi(examples, '-f', 'shop')).url}${tea}`)
    await heading(page, 'Answers 10.96.10.1')
  })
})
