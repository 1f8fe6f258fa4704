// Makes key generation return the key in rsa-key.pem, which daemon.ts stores next to the bundle. Generating an RSA key
// takes more CPU time than the rest of a daemon's start.

import crypto from 'node:crypto'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'

const privateKey = crypto.createPrivateKey(readFileSync(new URL('rsa-key.pem', import.meta.url)))
const publicKey = crypto.createPublicKey(privateKey)

// For ingress-ts. A webhook certificate needs a key of its own, or the API server would trust it in place of an earlier one.
if (process.argv[2] !== 'webhook-certificate') {
  Object.defineProperty(crypto.generateKeyPair, promisify.custom, { value: async () => ({ privateKey, publicKey }) })
}

// For mini-apiserver, which uses Web Crypto.
const { subtle } = crypto
Object.defineProperty(subtle, 'generateKey', {
  value: async (algorithm: crypto.webcrypto.RsaHashedImportParams) => ({
    privateKey: await subtle.importKey('jwk', privateKey.export({ format: 'jwk' }), algorithm, true, ['sign']),
    publicKey: await subtle.importKey('jwk', publicKey.export({ format: 'jwk' }), algorithm, true, ['verify']),
  }),
})
