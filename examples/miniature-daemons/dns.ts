// Cluster DNS on 127.0.0.1:1053: informers → createResolver → a UDP socket.

import { createSocket } from 'node:dgram'
import { createResolver } from '@kubewire/dns-core'
import { coalesce, createInformer } from '@kubewire/informer'
import { connectCluster } from '@kubewire/informer/connect'
import { EndpointSlices, Services } from '@kubewire/informer/resources'
import { printProblem } from '@kubewire/kube-model'
import { merge, startWith } from 'rxjs'

const cluster = await connectCluster()
const services = createInformer(cluster.source(Services))
const slices = createInformer(cluster.source(EndpointSlices))
merge(services.errors$, slices.errors$).subscribe((error) => console.warn(error.message))
await Promise.all([services.start().synced(), slices.start().synced()])

let resolver = createResolver([])
merge(services.changes$, slices.changes$)
  .pipe(startWith('synced'), coalesce({ minMs: 200, maxMs: Number.POSITIVE_INFINITY }))
  .subscribe(() => {
    resolver = createResolver([services.store, slices.store], { previous: resolver })
    for (const problem of resolver.problems) console.warn(printProblem(problem))
  })

const socket = createSocket('udp4', async (bytes, { address, port }) => {
  try {
    const [response] = await resolver.answerBytes(bytes, { address, port, transport: 'udp' })
    if (response !== undefined) socket.send(response, port, address)
  } catch (error) {
    console.warn(`ignoring a packet from ${address}: ${error}`)
  }
})
socket.bind(1053, '127.0.0.1')
