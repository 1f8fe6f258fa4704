// Importing this file adds the matchers to vitest's `expect`: `import '@kubewire/testing/vitest'`.

import '@kubewire/dns-core/testing/vitest'
import '@kubewire/iptables-gen/testing/vitest'
import '@kubewire/nginx-gen/testing/vitest'
