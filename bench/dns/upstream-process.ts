// An upstream that answers every UDP query with one address. `upstream-process.js PORT`.

import { createSocket } from 'node:dgram'
import { replyTo } from '../../test/dns/mock-upstream.ts'

const socket = createSocket({ type: 'udp4', recvBufferSize: 2 ** 22 })
socket.on('message', (query, { port, address }) => socket.send(replyTo(query), port, address))
socket.bind(Number(process.argv[2]), '127.0.0.1')
