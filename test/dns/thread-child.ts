// A program that runs the server in a worker thread, and ends the thread as its argument says: `close` or `terminate`.

import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import { startDnsServer } from '@kubewire/coredns-ts'

if (isMainThread) {
  const upstream = await startDnsServer({ corefile: '. {\nbind 127.0.0.1\nhosts {\n192.0.2.7 a.test\n}\n}', port: 0 })
  const worker = new Worker(new URL(import.meta.url), { workerData: upstream.addresses[0]?.port })
  const [port] = await once(worker, 'message')
  const ask = (address: string): Promise<string[]> => {
    const resolver = new Resolver()
    resolver.setServers([address])
    return resolver.resolve4('a.test')
  }
  console.log('thread:', ...(await ask(`192.0.2.53:${port}`)))
  if (process.argv[2] === 'terminate') void worker.terminate()
  else worker.postMessage('close')
  await once(worker, 'exit')
  console.log('main:', ...(await ask(`127.0.0.1:${upstream.addresses[0]?.port}`)))
  await upstream.close()
} else {
  // The interface is down, so its address is read through libc.
  const server = await startDnsServer({ corefile: `. {\nbind down0\nforward . 127.0.0.1:${workerData}\n}`, port: 0 })
  parentPort?.once('message', server.close).postMessage(server.addresses[0]?.port)
}
