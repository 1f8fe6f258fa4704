// The map's entry points, the page's advice, and its use with a keyboard or a small window.

import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { startBrowser, whyNoBrowser } from './browser.ts'
import {
  app,
  createDirectory,
  examples,
  heading,
  site,
  startSharedUi,
  startUi,
  traceLink,
  type UiServer,
  useBrowser,
} from './session.ts'

const toTea = traceLink('connection', { from: '192.0.2.99', to: 'service/shop/tea' })
const explainTea = traceLink('explain', { from: 'pod/shop/toolbox', to: 'http://tea' })

describe.skipIf(whyNoBrowser !== undefined)('the page', () => {
  const session = useBrowser()
  let shop: UiServer
  beforeAll(async () => {
    shop = await startSharedUi(examples, '-f', 'shop')
    return shop.stop
  })

  async function open(link, files) {
    const ui = files ? await startUi(createDirectory(files).path, '-f', '.') : shop
    await session.page.goto(`${ui.url}${link}`)
    return { page: session.page, base: ui.base }
  }
  const entryPointsOf = (name) =>
    session.page
      .locator('.row', { has: session.page.getByRole('button', { name: `Show Service shop/${name}`, exact: true }) })
      .locator('.ways a')
  async function marksOf(name) {
    await session.page.locator('.map-canvas').waitFor()
    return entryPointsOf(name).allTextContents()
  }
  const focused = () => session.page.evaluate('document.activeElement.ariaLabel ?? document.activeElement.tagName')

  describe('map', () => {
    test('keeps its position after a trace, and passes the focus from "Show more" to the next row', async () => {
      const service = (at) =>
        `{apiVersion: v1, kind: Service, metadata: {name: s-${1000 + at}, namespace: shop}, spec: {type: NodePort, ports: [{port: 80}]}}`
      const { page } = await open('#map', {
        'all.yaml': Array.from({ length: 301 }, (_, at) => service(at)).join('\n---\n'),
      })
      await page.getByRole('button', { name: /^Show more/ }).press('Enter')
      await expect.poll(focused).toBe('Show Service shop/s-1300')
      // The diagram moves the table down when it appears.
      await page.locator('.map-canvas').waitFor()
      const link = entryPointsOf('s-1200')
      await link.click()
      await page.locator('.verdict-line').waitFor()
      await page.goBack()
      await link.waitFor()
      expect(Math.abs((await link.boundingBox()).y - 400)).toBeLessThan(450)
    })

    test('keeps its position while the server does not answer', async () => {
      const { page } = await open('#map', {
        'all.yaml': Array.from({ length: 40 }, (_, at) => app(`s-${at}`)).join(''),
      })
      await page.getByRole('button', { name: 'Show Service shop/s-0' }).waitFor()
      await page.evaluate('scrollTo(0, 1000)')
      await page.route('**/generation?*', (route) => route.abort())
      await page.locator('main').waitFor({ state: 'hidden' })
      await page.unrouteAll()
      await page.locator('main').waitFor()
      await expect.poll(() => page.evaluate('scrollY')).toBeGreaterThan(500)
    })

    test('lists the open node port of a restricted load balancer, and finds it by its number', async () => {
      const { page } = await open('#map')
      expect(await marksOf('partner')).toEqual(['◐load balancer → 80source ranges', '✓node port 30083 → 80'])
      await page.getByRole('searchbox').fill('30083')
      await page.getByText(/^1 of \d+ Services/).waitFor()
      await entryPointsOf('partner').last().click()
      await heading(page, /^The configuration allows it/)
      await page.goBack()
      await entryPointsOf('partner').first().click()
      await heading(page, /^Not known: only 198\.51\.100\.0\/24 may connect/)
      // The advice is to enter an address, which then tries the same entry point. A Pod uses the cluster IP.
      for (const [client, verdict] of [
        ['203.0.113.9', /^Fails/],
        ['198.51.100.7', /^The configuration allows it/],
        ['203.0.113.9', /^Fails/],
        ['pod/shop/toolbox', /^The configuration allows it/],
      ]) {
        await page.locator('#ask-source').fill(client)
        await page.keyboard.press('Enter')
        await heading(page, verdict)
      }
    })

    test('shows in the form which entry point a verdict is about, and explains its marks', async () => {
      const { page } = await open('#map')
      await page.getByText(/open from outside \(✓\).*fails \(✕\).*not known \(\?\)/).waitFor()
      await entryPointsOf('partner').filter({ hasText: 'node port' }).click()
      await heading(page, /^The configuration allows it/)
      const restriction = page.getByRole('button', { name: 'Only through its node port; remove' })
      await page.locator('#ask-source').fill('8.8.8.8')
      await restriction.click()
      await restriction.waitFor({ state: 'hidden' })
      await page.keyboard.press('Enter')
      await expect.poll(() => page.url()).toMatch(/#explain\?from=8\.8\.8\.8&to=[^&]+$/)
    })

    test('gives each entry point its own verdict, and shows no assumed node port', async () => {
      const ports = 'ports: [{port: 80, targetPort: 8080}]'
      const internal = app(
        'web',
        `type: LoadBalancer\n  loadBalancerClass: networking.gke.io/l4-regional-internal\n  ${ports}`,
      )
      const both = app('both', `type: NodePort\n  externalIPs: [203.0.113.5, '2001:db8::5']\n  ${ports}`)
      await open('#map', { 'all.yaml': internal + both + site('shop') })
      expect(await marksOf('web')).toEqual(['✓shop.example.org/', '✕internal load balancer → 80', '✓node port → 80'])
      const [nodePort, ipv4, ipv6] = await marksOf('both')
      expect([nodePort, ipv4, ipv6.slice(1)]).toEqual(['✓node port → 80', '✓203.0.113.5 → 80', '2001:db8::5 → 80'])
    })

    test("explains a canary with the canary's header", async () => {
      const { page } = await open('#map')
      expect(await marksOf('tea-next')).toContain('✓shop.example.org/canary')
      await entryPointsOf('tea-next').filter({ hasText: 'shop.example.org' }).click()
      await page.locator('.card', { hasText: 'Service shop/tea-next' }).first().waitFor()
      expect(await page.getByRole('textbox', { name: 'Header' }).inputValue()).toBe('X-Preview: always')
    })

    test('says why a URL that redirects is not known to reach its Service', async () => {
      const { page } = await open('#map')
      await entryPointsOf('tea').filter({ hasText: '?old.example.org' }).click()
      await heading(page, /^Does not reach Service shop\/tea: answers 301/)
      expect(await page.locator('.verdict-line.is-good').count()).toBe(0)
    })
  })

  describe('traces', () => {
    test.each([
      ['pod/shop/toolbox', []],
      // KUBE-FORWARD accepts a masqueraded packet.
      ['192.0.2.99', ['KUBE-SERVICES', 'KUBE-EXTERNAL-SERVICES']],
    ])('the filter chains that a packet from %s passes are taken', async (from, notTaken) => {
      const { page } = await open(traceLink('connection', { from, to: 'service/shop/tea' }))
      await heading(page, 'Reaches one of 3 endpoints')
      const dimmed = page.locator('.card[data-id^="filter "]:not(.is-lit) .card-title')
      expect(await dimmed.allTextContents()).toEqual(notTaken)
    })

    test('no plugin answers a name that every plugin passes on', async () => {
      const { page } = await open(traceLink('name', { name: 'tea' }))
      await heading(page, /SERVFAIL/)
      expect(await page.locator('.card.is-plugin .card-note').allTextContents()).not.toContain('answers')
    })

    test('advice names no flag of another command', async () => {
      const prefix = 'nginx.ingress.kubernetes.io'
      const sites =
        site('login', `${prefix}/auth-url: 'http://sso.test/'`) +
        site('office', `${prefix}/allowlist-source-range: 10.0.0.0/8`)
      const { page, base } = await open('#map', { 'all.yaml': app('web') + sites })
      for (const link of [
        traceLink('explain', { from: 'deploy/shop/web', to: 'http://api' }),
        traceLink('explain', { to: 'http://login.example.org/' }),
        traceLink('explain', { to: 'http://office.example.org/' }),
        traceLink('explain', { to: 'svc/shop/web:80' }),
        traceLink('explain', { from: 'no such/client/at/all', to: 'http://web' }),
        traceLink('name', { name: 'web' }),
        traceLink('url', { url: 'http://login.example.org/', header: 'nonsense' }),
      ]) {
        await page.goto('about:blank')
        await page.goto(`${base}${link}`)
        await page.locator('.verdict-line').waitFor()
        expect(await page.locator('.path-view').innerText()).not.toMatch(/(?<!start kubewire ui with )--[a-z]|-H /)
      }
    })

    test('URL suggests only what it accepts', async () => {
      const { page } = await open('#map')
      await page.locator('.row').first().waitFor()
      await page.keyboard.press('u')
      await page.keyboard.type('shop')
      const choices = await page.locator('.choice:visible').allTextContents()
      expect(choices).not.toEqual([])
      await page.locator('#ask-url').fill('svc')
      expect([...choices, ...(await page.locator('.choice:visible').allTextContents())]).toEqual(
        choices.map(() => expect.stringMatching(/^https?:\/\//)),
      )
    })

    test('the advice on an open node port removes its finding', async () => {
      const { path, edit } = createDirectory('shop')
      const { page } = session
      await page.goto(`${(await startUi(path, '-f', '.')).url}#findings`)
      const finding = page.locator('.finding', { hasText: 'node-port-bypasses-ranges' })
      expect(await finding.innerText()).toMatch(/allocateLoadBalancerNodePorts: false and remove each nodePort/)
      edit('30-shop-services.yaml', ', nodePort: 30083 }', ' }\n  allocateLoadBalancerNodePorts: false')
      await finding.waitFor({ state: 'detached' })
      await page.locator('.finding').first().waitFor()
      expect(await page.locator('.finding.is-error').count()).toBe(0)
    })

    test('a repeated trace adds no history entry, and Back restores the form with the trace', async () => {
      const { page } = await open(explainTea)
      await heading(page, /^The configuration allows it/)
      const length = await page.evaluate('history.length')
      await page.getByRole('button', { name: 'Trace', exact: true }).click()
      expect(await page.evaluate('history.length')).toBe(length)
      await page.getByRole('link', { name: 'Map', exact: true }).click()
      await page.locator('#ask-target').fill('http://coffee')
      await page.goBack()
      await heading(page, /^The configuration allows it/)
      expect(await page.locator('#ask-target').inputValue()).toBe('http://tea')
    })

    test('a click on a step brings its rules into the window', async () => {
      const { page } = await open(toTea)
      await page.setViewportSize({ width: 1280, height: 600 })
      await page.locator('.card', { hasText: 'KUBE-SERVICES' }).first().click()
      await page.locator('.inspector h2', { hasText: 'KUBE-SERVICES' }).waitFor()
      await expect.poll(async () => (await page.locator('.inspector .line').first().boundingBox()).y).toBeLessThan(560)
    })
  })

  describe('keyboard', () => {
    test('"Skip to the content" keeps the trace', async () => {
      const { page } = await open(explainTea)
      await heading(page, /^The configuration allows it/)
      await page.keyboard.press('Tab')
      await page.keyboard.press('Enter')
      expect([page.url(), await focused()]).toEqual([expect.stringContaining(explainTea), 'MAIN'])
    })

    test('closing a dialog returns to its button, also after a change of the files', async () => {
      const { path, edit } = createDirectory({ 'web.yaml': app('web') })
      const { page } = session
      const link = traceLink('explain', { from: 'deploy/shop/web', to: 'http://web:81' })
      await page.goto(`${(await startUi(path, '-f', '.')).url}${link}`)
      await page.locator('.inspector').getByRole('button', { name: 'Show Service shop/web' }).focus()
      for (const port of [80, 9090]) {
        await page.keyboard.press('Enter')
        if (port !== 80) edit('web.yaml', 'port: 80', `port: ${port}`)
        await page.getByRole('dialog').getByText(`port: ${port}`).waitFor()
        await page.keyboard.press('Escape')
        await expect.poll(focused).toBe('Show Service shop/web')
      }
    })

    test('a dialog that is requested in the frame in which the last one closed stays open', async () => {
      const { page } = await open('#map')
      await page.getByRole('button', { name: 'Show Service shop/tea', exact: true }).press('Enter')
      await page.getByRole('dialog').getByText('kind: Service').waitFor()
      await page.evaluate(`new Promise((closed) => {
        const dialog = document.querySelector('dialog[open]')
        dialog.addEventListener('close', () => requestAnimationFrame(() => requestAnimationFrame(closed)))
        dialog.close()
        document.querySelector('.service-name').click()
      })`)
      expect(await page.getByRole('dialog').isVisible()).toBe(true)
    })

    test('a closed dialog stays closed after an edit, also without the toggle events that Safari 18 lacks', async () => {
      const { path, write } = createDirectory({ 'web.yaml': app('web') })
      const { page } = session
      await page.goto(`${(await startUi(path, '-f', '.')).url}#map`)
      await page.evaluate("void addEventListener('beforetoggle', (event) => event.stopPropagation(), true)")
      const closings = [
        () => page.keyboard.press('Escape'),
        () => page.getByRole('button', { name: 'Close', exact: true }).click(),
        () => page.mouse.click(1, 1),
      ]
      for (const [at, close] of closings.entries()) {
        await page.getByRole('button', { name: 'Show Service shop/web', exact: true }).press('Enter')
        await page.getByRole('dialog').getByText('kind: Service').waitFor()
        await close()
        write('web.yaml', `${app('web')}\n---\n${app(`added${at}`)}`)
        await page.locator('.service-name', { hasText: `added${at}` }).waitFor()
        await page.evaluate('new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))')
        expect(await page.getByRole('dialog').isVisible()).toBe(false)
      }
    })

    test('closing a dialog whose finding was repaired leaves the focus in the view', async () => {
      const { path, edit } = createDirectory({
        'web.yaml': app('web').replace('selector: {app: web}', 'selector: {app: wbe}'),
      })
      const { page } = session
      await page.goto(`${(await startUi(path, '-f', '.')).url}#findings`)
      await page.locator('.finding').getByRole('button', { name: 'Show Service shop/web' }).press('Enter')
      await page.getByRole('dialog').getByText('app: wbe').waitFor()
      edit('web.yaml', 'wbe', 'web')
      await page.getByText('No findings').waitFor()
      await page.keyboard.press('Escape')
      await expect.poll(focused).toBe('Findings')
    })

    test('the verdict is in sight after Enter in a window of 320 by 568 pixels', async () => {
      const { page } = await open('#map')
      await page.setViewportSize({ width: 320, height: 568 })
      await page.locator('#ask-target').fill('https://shop.example.org/coffee')
      await page.keyboard.press('Enter')
      await page.locator('.verdict-line').waitFor()
      const bottom = async () => {
        const { y, height } = await page.locator('.verdict-line').boundingBox()
        return Math.floor(y + height)
      }
      await expect.poll(bottom).toBeLessThanOrEqual(568)
    })

    test('Enter closes the suggestions', async () => {
      const { page } = await open('#map')
      await page.locator('.row').first().waitFor()
      await page.keyboard.press('n')
      await page.keyboard.type('tea')
      await page.getByRole('listbox').waitFor()
      await page.keyboard.press('Enter')
      await page.locator('.verdict-line').waitFor()
      expect(await page.getByRole('listbox').count()).toBe(0)
    })
  })

  describe('layout', () => {
    test('the tabs stay inside their card at 360 pixels', async () => {
      await session.page.setViewportSize({ width: 360, height: 740 })
      const { page } = await open('#map')
      const [tab, tabs] = [await page.locator('.tab').last().boundingBox(), await page.locator('.tabs').boundingBox()]
      const card = await page.locator('.ask').boundingBox()
      expect(card.x + card.width - tab.x - tab.width).toBeGreaterThanOrEqual(tabs.x - card.x)
    })

    test.each([360, 1280])('cards grow with large text at %i pixels', async (width) => {
      const browser = await startBrowser(['--blink-settings=minimumFontSize=22'])
      onTestFinished(() => browser.close())
      const page = await browser.newPage({ viewport: { width, height: 800 } })
      await page.goto(`${shop.url}${toTea}`)
      await page.locator('.card').first().waitFor()
      const cutTexts = (parts) =>
        parts.filter((one) => one.scrollHeight > one.clientHeight + 2).map((one) => one.textContent)
      expect(await page.locator('.card, .card-label, .card-note').evaluateAll(cutTexts)).toEqual([])
    })
  })
})
