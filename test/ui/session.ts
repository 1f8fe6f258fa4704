// Starts `kubewire ui` on files of a test, and gives each test a page in a browser.

import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Browser, BrowserContext, Page } from 'playwright-core'
import { afterEach, beforeAll, beforeEach, expect, onTestFinished } from 'vitest'
import { startDaemon } from '../harness/daemon.ts'
import { startBrowser } from './browser.ts'

export const examples = fileURLToPath(new URL('../../examples', import.meta.url))

/** Registers the hooks. The result has the current test's `page` and its browser `context`. */
export function useBrowser(): { readonly page: Page; readonly context: BrowserContext } {
  let browser: Browser
  let context: BrowserContext
  let page: Page
  let errors: string[] = []
  beforeAll(async () => {
    browser = await startBrowser()
    return () => browser.close()
  })
  beforeEach(async () => {
    context = await browser.newContext({ viewport: { width: 1280, height: 800 }, reducedMotion: 'reduce' })
    context.setDefaultTimeout(Number(process.env['KUBEWIRE_PAGE_TIMEOUT_MS'] ?? 30_000))
    page = await context.newPage()
    errors = []
    page.on('pageerror', (error) => errors.push(error.message))
  })
  afterEach(async () => {
    await context.close()
    expect(errors).toEqual([])
  })
  return {
    get page() {
      return page
    },
    get context() {
      return context
    },
  }
}

interface Directory {
  readonly path: string
  write(name: string, text: string): void
  /** Replaces the first occurrence of a text, which must exist. */
  edit(name: string, from: string, to: string): void
}

/** `url` is what the server printed, and `base` is that URL without its query. */
export interface UiServer {
  readonly url: string
  readonly base: string
  readonly port: string
  readonly pid: number
  stop(): Promise<void>
}

/** Creates a directory for one test, with a copy of an example or with these files. */
export function createDirectory(content: string | Record<string, string>): Directory {
  const path = mkdtempSync(join(tmpdir(), 'kubewire-ui-'))
  onTestFinished(() => rmSync(path, { recursive: true, force: true }))
  const write = (name: string, text: string): void => {
    mkdirSync(dirname(join(path, name)), { recursive: true })
    writeFileSync(join(path, name), text)
  }
  if (typeof content === 'string') cpSync(join(examples, content), path, { recursive: true })
  else for (const [name, text] of Object.entries(content)) write(name, text)
  const edit = (name: string, from: string, to: string): void => {
    const text = readFileSync(join(path, name), 'utf8')
    expect(text).toContain(from)
    write(name, text.replace(from, to))
  }
  return { path, write, edit }
}

/** Starts the server for one test. */
export async function startUi(cwd: string, ...args: string[]): Promise<UiServer> {
  const server = await startSharedUi(cwd, ...args)
  onTestFinished(server.stop)
  return server
}

/** Starts a server that the caller must stop. */
export async function startSharedUi(cwd: string, ...args: string[]): Promise<UiServer> {
  const program = await startDaemon({
    daemon: 'kubewire',
    args: ['ui', ...args],
    cwd,
    env: { KUBECONFIG: join(cwd, 'none') },
    isReady: ({ output }) => /^http:\S+\n/m.test(output()),
  })
  const url = /^http:\S+/m.exec(program.output())?.[0] ?? ''
  return {
    url,
    base: url.replace(/\?.*/, ''),
    port: new URL(url).port,
    pid: program.pid,
    stop: async () => void (await program.stop()),
  }
}

/** Returns the URL fragment of a trace. */
export const traceLink = (kind: string, fields: Record<string, string>): string =>
  `#${kind}?${new URLSearchParams(fields)}`

/** Waits for a heading, such as a verdict. */
export const heading = (page: Page, name: string | RegExp): Promise<void> =>
  page.getByRole('heading', { name }).waitFor()

/** Returns the manifests of a Deployment and its Service in the namespace `shop`. */
export const app = (name: string, serviceSpec = 'ports: [{port: 80, targetPort: 8080}]'): string => `
apiVersion: apps/v1
kind: Deployment
metadata: {name: ${name}, namespace: shop}
spec:
  selector: {matchLabels: {app: ${name}}}
  template:
    metadata: {labels: {app: ${name}}}
    spec: {containers: [{name: main, image: main, ports: [{containerPort: 8080}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: ${name}, namespace: shop}
spec:
  selector: {app: ${name}}
  ${serviceSpec}
---`

/** Returns an Ingress that sends NAME.example.org to the Service `web`. */
export const site = (name: string, annotations = '', className = 'nginx'): string => `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: ${name}, namespace: shop, annotations: {${annotations}}}
spec:
  ingressClassName: ${className}
  rules:
    - host: ${name}.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
---`
