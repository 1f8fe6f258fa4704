// mini-apiserver for tests that do not measure it.

import '../../tools/test/reduce-overhead.ts'
import './stored-rsa-key.ts'
import '../../packages/mini-apiserver/src/cli.ts'
