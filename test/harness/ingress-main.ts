// ingress-ts for tests that do not measure it. The RSA key of its default certificate takes more CPU time than the rest
// of a start, so this entry point reuses the key that daemon.ts stores next to the bundle.

import './stored-rsa-key.ts'
import '../../apps/ingress-ts/src/main.ts'
