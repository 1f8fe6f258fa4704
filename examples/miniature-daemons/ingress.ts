// Ingresses of the class nginx on ports 8080 and 8443: informers → generateNginx → stock nginx, in the directory ./site.

import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { coalesce, createInformer, type KubeObject } from '@kubewire/informer'
import { connectCluster } from '@kubewire/informer/connect'
import { ConfigMaps, EndpointSlices, IngressClasses, Ingresses, Secrets, Services } from '@kubewire/informer/resources'
import { printProblem } from '@kubewire/kube-model'
import { generateNginx } from '@kubewire/nginx-gen'
import { merge, retry, startWith, tap } from 'rxjs'

const cluster = await connectCluster()
const kinds = [Ingresses, IngressClasses, Services, EndpointSlices, Secrets, ConfigMaps]
const informers = kinds.map((kind) => createInformer(cluster.source<KubeObject>(kind)))
merge(...informers.map((one) => one.errors$)).subscribe((error) => console.warn(error.message))
await Promise.all(informers.map((one) => one.start().synced()))

const stores = informers.map((one) => one.store)
const args = ['-p', `${process.cwd()}/site`, '-c', 'nginx.conf', '-g', 'daemon off;']
let nginx: ChildProcess | undefined
let site = generateNginx([])

function sync(): void {
  site = generateNginx(stores, { httpPort: 8080, httpsPort: 8443, previous: site })
  for (const problem of site.problems) console.warn(printProblem(problem))
  mkdirSync('site', { recursive: true })
  for (const { name, content, mode } of site.files) writeFileSync(`site/${name}`, content, { mode })
  // A replaced certificate gets a new file name, and the old file has a private key.
  for (const name of globSync('*.pem', { cwd: 'site' }))
    if (!site.files.some((file) => file.name === name)) rmSync(`site/${name}`)
  execFileSync('nginx', [...args, '-tq'])
  if (!nginx?.kill('SIGHUP')) nginx = spawn('nginx', args, { stdio: 'inherit' })
}

merge(...informers.map((one) => one.changes$))
  .pipe(startWith('synced'), coalesce({ minMs: 1000, maxMs: Number.POSITIVE_INFINITY }))
  .pipe(tap(sync), tap({ error: console.error }), retry({ delay: 5000 }))
  .subscribe()
