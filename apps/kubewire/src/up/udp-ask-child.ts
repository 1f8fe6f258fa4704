// The helper process with which the demo's checks test UDP Services. It sends each datagram from a new source port, so
// that each is balanced separately.

import { createSocket } from 'node:dgram'

/** Sends `count` datagrams, prints each reply (or `no answer` after two seconds), and exits the process. */
export async function runUdpAskChild(address: string, port: number, count: number): Promise<void> {
  const answers = Array.from({ length: count }, (_, i) => sendDatagram(address, port, `question ${i + 1}`))
  process.stdout.write((await Promise.all(answers)).map((answer) => `${answer.trim()}\n`).join(''))
  process.exit(0)
}

function sendDatagram(address: string, port: number, text: string): Promise<string> {
  const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4')
  return new Promise((resolve) => {
    const end = (answer: string): void => {
      clearTimeout(timer)
      socket.close()
      resolve(answer)
    }
    const timer = setTimeout(() => end('no answer'), 2000)
    socket.on('error', (error) => end(error.message))
    socket.on('message', (message) => end(message.toString()))
    socket.connect(port, address, () => socket.send(text))
  })
}
