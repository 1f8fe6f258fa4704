// Types and schemas for a kubeconfig file and for the output of a credential plugin. Unknown fields are allowed, as in
// kubectl. Source: client-go `clientcmd/api/v1` and `clientauthentication/v1`.

import * as v from 'valibot'

/** `clusters[].cluster`. */
export interface ClusterEntry {
  readonly server?: string
  readonly 'certificate-authority'?: string
  readonly 'certificate-authority-data'?: string
  readonly 'insecure-skip-tls-verify'?: boolean
  readonly 'tls-server-name'?: string
  readonly 'proxy-url'?: string
  readonly 'disable-compression'?: boolean
  readonly extensions?: readonly { readonly name?: string; readonly extension?: unknown }[]
}

/** `users[].user`. */
export interface UserEntry {
  readonly token?: string
  readonly tokenFile?: string
  readonly username?: string
  readonly password?: string
  readonly 'client-certificate'?: string
  readonly 'client-certificate-data'?: string
  readonly 'client-key'?: string
  readonly 'client-key-data'?: string
  readonly as?: string
  readonly 'as-groups'?: readonly string[]
  readonly 'as-uid'?: string
  readonly 'as-user-extra'?: { readonly [key: string]: readonly string[] }
  readonly exec?: ExecPlugin
  readonly 'auth-provider'?: unknown
}

/** `users[].user.exec` of a kubeconfig. */
export interface ExecPlugin {
  readonly apiVersion?: string
  readonly command?: string
  readonly args?: readonly string[] | null
  readonly env?: readonly { readonly name: string; readonly value: string }[] | null
  readonly provideClusterInfo?: boolean
  readonly interactiveMode?: string
  readonly installHint?: string
}

/** `users[].user.auth-provider.config`. A missing field is empty. */
export type ProviderConfig = Readonly<Record<'id-token' | 'idp-issuer-url' | 'client-id' | 'tokenFile', string>>

/** `status` of an ExecCredential. */
export interface ExecCredential {
  readonly token?: string
  readonly clientCertificateData?: string
  readonly clientKeyData?: string
  readonly expirationTimestamp?: string
}

/** An item of `clusters`, `users` or `contexts`. */
export interface NamedEntry {
  readonly name: string
  readonly cluster?: ClusterEntry
  readonly user?: UserEntry
  readonly context?: { readonly cluster?: string; readonly user?: string; readonly namespace?: string }
}

/** One kubeconfig file. */
export interface KubeconfigFile {
  readonly 'current-context'?: string
  readonly clusters?: readonly NamedEntry[]
  readonly users?: readonly NamedEntry[]
  readonly contexts?: readonly NamedEntry[]
}

/**
 * The decoded value or an error message. The message names the field but never quotes its value, which may be a secret.
 */
type DecodeResult<T> = { readonly value: T } | { readonly error: string }

// Each schema's message completes the sentence "expected …".
const string = v.string('a string')
const optionalString = v.exactOptional(string)
const stringOrEmpty = v.optional(string, '')
const optionalBoolean = v.exactOptional(v.boolean('true or false, without quotes'))
const optionalBase64 = v.exactOptional(v.pipe(string, v.regex(/^[A-Za-z0-9+/\r\n]*[=\r\n]*$/, 'base64')))
// valibot would accept an array as an object.
const notList = v.custom<unknown>((value) => !Array.isArray(value), 'a mapping')
const mapping = <T extends v.ObjectEntries>(entries: T) => v.pipe(notList, v.looseObject(entries, 'a mapping'))
const optionalMapping = <T extends v.ObjectEntries>(entries: T) => v.exactOptional(mapping(entries))
const optionalList = <T extends v.GenericSchema>(item: T) => v.exactOptional(v.array(item, 'a list'))

const cluster = optionalMapping({
  server: optionalString,
  'certificate-authority': optionalString,
  'certificate-authority-data': optionalBase64,
  'insecure-skip-tls-verify': optionalBoolean,
  'tls-server-name': optionalString,
  'proxy-url': optionalString,
  'disable-compression': optionalBoolean,
  extensions: optionalList(mapping({ name: optionalString })),
})

const user = optionalMapping({
  token: optionalString,
  tokenFile: optionalString,
  username: optionalString,
  password: optionalString,
  'client-certificate': optionalString,
  'client-certificate-data': optionalBase64,
  'client-key': optionalString,
  'client-key-data': optionalBase64,
  as: optionalString,
  'as-groups': optionalList(string),
  'as-uid': optionalString,
  'as-user-extra': v.exactOptional(v.record(string, v.array(string, 'a list'), 'a mapping')),
  exec: optionalMapping({
    apiVersion: optionalString,
    command: optionalString,
    args: optionalList(string),
    env: optionalList(mapping({ name: stringOrEmpty, value: stringOrEmpty })),
    provideClusterInfo: optionalBoolean,
    interactiveMode: optionalString,
    installHint: optionalString,
  }),
  'auth-provider': optionalMapping({ name: optionalString, config: optionalMapping({}) }),
})

const authProvider = mapping({
  name: stringOrEmpty,
  config: v.optional(
    mapping({
      'id-token': stringOrEmpty,
      'idp-issuer-url': stringOrEmpty,
      'client-id': stringOrEmpty,
      tokenFile: stringOrEmpty,
    }),
    {},
  ),
})

const kubeconfig = mapping({
  apiVersion: v.exactOptional(v.picklist(['v1', ''], 'v1')),
  kind: v.exactOptional(v.picklist(['Config', ''], 'Config')),
  'current-context': optionalString,
  clusters: optionalList(mapping({ name: stringOrEmpty, cluster })),
  users: optionalList(mapping({ name: stringOrEmpty, user })),
  contexts: optionalList(
    mapping({
      name: stringOrEmpty,
      context: optionalMapping({ cluster: optionalString, user: optionalString, namespace: optionalString }),
    }),
  ),
})

const timestamp = v.pipe(
  string,
  v.check((value) => !Number.isNaN(Date.parse(value)), 'a timestamp'),
)
const pluginOutput = mapping({
  apiVersion: optionalString,
  status: optionalMapping({
    token: optionalString,
    clientCertificateData: optionalString,
    clientKeyData: optionalString,
    expirationTimestamp: v.exactOptional(timestamp),
  }),
})

/** Validates the field types of a parsed kubeconfig file, and rejects duplicate names. */
export function decodeKubeconfig(document: unknown): DecodeResult<KubeconfigFile> {
  const decoded = decode(kubeconfig, document)
  if ('error' in decoded) return decoded
  for (const field of ['clusters', 'users', 'contexts'] as const) {
    const names = decoded.value[field]?.map(({ name }) => name) ?? []
    const repeated = names.find((name, index) => names.indexOf(name) !== index)
    if (repeated !== undefined) return { error: `${field}: the name "${repeated}" is used twice` }
  }
  return decoded
}

/** Validates the field types of a user's `auth-provider`. */
export function decodeAuthProvider(
  provider: unknown,
): DecodeResult<{ readonly name: string; readonly config: ProviderConfig }> {
  return decode(authProvider, provider)
}

/** Validates the field types of a parsed ExecCredential. */
export function decodePluginOutput(
  document: unknown,
): DecodeResult<{ readonly apiVersion?: string; readonly status?: ExecCredential }> {
  return decode(pluginOutput, document)
}

function decode<T>(schema: v.GenericSchema<unknown, T>, document: unknown): DecodeResult<T> {
  // kubectl treats a null field as missing, so remove the nulls before validating.
  const withoutNulls: unknown = JSON.parse(JSON.stringify(document), (_key, value) => value ?? undefined)
  const result = v.safeParse(schema, withoutNulls)
  if (result.success) return { value: result.output }
  const [issue] = result.issues
  // Converts `users.0.name` to `users[0].name`.
  const field = v.getDotPath(issue)?.replace(/\.(\d+)/g, '[$1]') ?? 'the document'
  return { error: `${field}: expected ${issue.message}` }
}
