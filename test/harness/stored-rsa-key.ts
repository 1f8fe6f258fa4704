// Makes the promisified `generateKeyPair` return the key in rsa-key.pem. Only ingress-main.ts imports this.

import crypto from 'node:crypto'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'

// A webhook certificate needs a key of its own, or the API server would trust it in place of an earlier one.
if (process.argv[2] !== 'webhook-certificate') {
  Object.defineProperty(crypto.generateKeyPair, promisify.custom, {
    value: async () => {
      const privateKey = crypto.createPrivateKey(readFileSync(new URL('rsa-key.pem', import.meta.url)))
      return { privateKey, publicKey: crypto.createPublicKey(privateKey) }
    },
  })
}
