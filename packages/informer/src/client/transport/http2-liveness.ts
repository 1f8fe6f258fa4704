// Detects a dead API server on an HTTP/2 connection, for http2.ts. It pings a connection that receives no data, and
// gives up if the silence continues.

import type { ClientHttp2Session } from 'node:http2'
import type { Socket } from 'node:net'

// Idle time is counted in timer ticks, so that a blocked event loop is not mistaken for a dead server. A ping is sent
// after 20 to 25 s, within the idle timeout of common load balancers, and the connection is closed after 45 to 50 s.
// client-go uses 30 s and 45 s.
const tickMs = 5000
const pingAtTick = 4
const deadAtTick = 9

/** Calls `onDead` if the server stays silent despite a ping. Clear the returned interval when the socket closes. */
export function startLivenessCheck(socket: Socket, session: ClientHttp2Session, onDead: () => void): NodeJS.Timeout {
  return countIdleTicks(socket, (ticks) => {
    if (ticks === deadAtTick) onDead()
    else if (ticks === pingAtTick) ping(session)
  })
}

/** Calls `report` at each tick with the number of consecutive ticks without received data. */
function countIdleTicks(socket: Socket, report: (ticks: number) => void): NodeJS.Timeout {
  let { bytesRead } = socket
  let ticks = 0
  return setInterval(() => {
    ticks = socket.bytesRead === bytesRead ? ticks + 1 : 0
    bytesRead = socket.bytesRead
    report(ticks)
  }, tickMs).unref()
}

function ping(session: ClientHttp2Session): void {
  if (session.destroyed) return
  // After a GOAWAY, `session.closed` is true and Node sends no PING, although watches may still be open. An empty
  // SETTINGS frame serves instead, because the server must acknowledge it too.
  if (session.closed) session.settings({})
  else session.ping(() => undefined)
}
