// A child process with which `kubewire up` tests the UDP Services of its demo cluster. It sends each datagram from a
// new socket, and so from a new source port, so that kube-proxy's rules choose an endpoint for each one separately.

import { createSocket } from 'node:dgram'

/**
 * Sends `count` datagrams, and exits the process after printing the result of each: the reply, a socket error, or
 * `no answer` after two seconds.
 */
export async function runUdpClientChild(address: string, port: number, count: number): Promise<void> {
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
