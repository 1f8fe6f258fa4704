// Preloaded into a process under test. It answers HTTP requests on the abstract socket `heap-probe-PID` with the bytes
// that the process uses for data after a full garbage collection.

import { createServer } from 'node:http'
import { getHeapCodeStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

setFlagsFromString('--expose-gc')
const collectGarbage: () => void = runInNewContext('gc')

const server = createServer((_request, response) => {
  // Buffers are freed in the background, and the second collection waits for that.
  collectGarbage()
  collectGarbage()
  const { heapUsed, external } = process.memoryUsage()
  // Like LuaJIT's traces, V8's code grows for as long as further functions become hot.
  const { code_and_metadata_size: code, bytecode_and_metadata_size: bytecode } = getHeapCodeStatistics()
  response.end(String(heapUsed + external - code - bytecode))
})
server.listen(`\0heap-probe-${process.pid}`).unref()
