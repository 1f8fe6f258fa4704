// ingress-ts for tests that do not measure it.

import '../../tools/test/reduce-overhead.ts'
import './stored-rsa-key.ts'
import '../../apps/ingress-ts/src/main.ts'
