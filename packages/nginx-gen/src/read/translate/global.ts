// Reads the settings of the controller's main ConfigMap that refer to another object or need a file: global request and
// response headers, Diffie-Hellman parameters and the session ticket key. Headers from a referenced ConfigMap end up in
// nginx.conf, so they are validated like annotations to prevent configuration injection (CVE-2025-15566).

import { type ObjectRef, type Problem, quoteFound, sortedEntries } from '@kubewire/kube-model'
import { decodeBase64, decodeBase64Bytes } from '../../language/encoding/base64.ts'
import { hashText } from '../../language/encoding/hash.ts'
import { whyDhParametersUnloadable } from '../../language/encoding/key-material.ts'
import { controlCharacters } from '../../language/values/value-parser.ts'
import { isHeaderName } from '../../language/values/values.ts'
import { findUnknownVariable, isDefinedVariable } from '../annotations/variables.ts'
import type { ResolvedGlobalSettings } from '../model/model.ts'
import type { ConfigFile } from '../model/tls.ts'
import { securityLevelOf } from './certificate-store.ts'
import type { ReadContext } from './drafts.ts'

/**
 * Resolves the references of the main ConfigMap, and returns the values with the files that they need. Invalid entries
 * are skipped and added to `problems`.
 */
export function resolveGlobalSettings(
  context: ReadContext,
  problems: Problem[],
): { readonly global: ResolvedGlobalSettings; readonly files: readonly ConfigFile[] } {
  const dhParam = readDhParamFile(context, problems)
  const ticketKey = readTicketKeyFile(context, problems)
  return {
    global: {
      requestHeaders: readHeaders('proxy-set-headers', context, problems),
      responseHeaders: readHeaders('add-headers', context, problems),
      dhParamFile: dhParam?.name,
      ticketKeyFile: ticketKey?.name,
    },
    files: [dhParam, ticketKey].filter((file) => file !== undefined),
  }
}

/** Returns the valid headers in the ConfigMap that `key` refers to, sorted by name. */
function readHeaders(
  key: 'proxy-set-headers' | 'add-headers',
  { snapshot, options, settings }: ReadContext,
  problems: Problem[],
): readonly (readonly [name: string, value: string])[] {
  const reference = settings[key]
  if (reference === '') return []
  const [namespace = '', name = ''] = reference.split('/')
  const configMap = snapshot.configMaps.get(name, namespace)
  if (configMap === undefined) {
    problems.push(
      settingProblem(options.configMap, key, `ConfigMap ${reference} does not exist`, 'no headers are added'),
    )
    return []
  }
  const isDefined = (variable: string): boolean => isDefinedVariable(variable, { options, settings })
  // Values are trimmed, because a YAML block scalar ends with a line break.
  return sortedEntries(configMap.data)
    .map(([header, value]) => [header, value.trim()] as const)
    .filter(([header, value]) => {
      const isValid = isHeaderName(header) && isSafeHeaderValue(value, isDefined)
      if (!isValid) {
        problems.push({
          code: 'NGX_SETTING_REFERENCE',
          severity: 'warning',
          object: { kind: 'ConfigMap', namespace, name },
          path: `data[${quoteFound(header)}]`,
          message: `expected a header name and a value on one line whose variables nginx or the ConfigMap defines, got ${quoteFound(value)}`,
          fallback: 'this header is omitted',
        })
      }
      return isValid
    })
}

/**
 * Reports whether `value` is safe in a header: one line whose nginx variables are built in or accepted by `isDefined`,
 * and whose length is well below the 4 KiB that nginx allows for one argument.
 */
function isSafeHeaderValue(value: string, isDefined: (variable: string) => boolean): boolean {
  return value.length <= 3000 && !controlCharacters.test(value) && findUnknownVariable(value, isDefined) === undefined
}

/** Returns the file for the Secret that `ssl-dh-param` names, or `undefined` if it is not set, missing or invalid. */
function readDhParamFile({ settings, snapshot, options }: ReadContext, problems: Problem[]): ConfigFile | undefined {
  const reference = settings['ssl-dh-param']
  if (reference === '') return undefined
  const [namespace = '', name = ''] = reference.split('/')
  const content = decodeBase64(snapshot.secrets.get(name, namespace)?.data?.['dhparam.pem'])
  const error = content && whyDhParametersUnloadable(content, securityLevelOf(options, [settings['ssl-ciphers']]))
  if (!content || error) {
    const message = error
      ? `dhparam.pem of Secret ${reference} cannot be used: ${error}`
      : `Secret ${reference} has no dhparam.pem`
    problems.push(settingProblem(options.configMap, 'ssl-dh-param', message, 'no parameters are set'))
    return undefined
  }
  return { name: `dhparam-${hashText(`${reference}\0${content}`)}.pem`, content, isSecret: true }
}

/**
 * Returns the file for `ssl-session-ticket-key`. nginx requires 48 or 80 bytes (ngx_http_ssl_module,
 * ssl_session_ticket_key).
 */
function readTicketKeyFile({ settings, options }: ReadContext, problems: Problem[]): ConfigFile | undefined {
  const content = settings['ssl-session-ticket-key']
  if (content === '') return undefined
  const length = decodeBase64Bytes(content)?.length
  if (length === 48 || length === 80)
    return { name: `ticket-${hashText(content)}.key`, content, encoding: 'base64', isSecret: true }
  const message = 'expected base64 of 48 or 80 bytes'
  problems.push(settingProblem(options.configMap, 'ssl-session-ticket-key', message, 'nginx makes a key of its own'))
  return undefined
}

/** Creates a warning about `key` in the main ConfigMap (`namespace/name`). `fallback` says what happens instead. */
function settingProblem(configMap: string | undefined, key: string, message: string, fallback: string): Problem {
  const [namespace = '', name = ''] = (configMap ?? '').split('/')
  const object: ObjectRef = { kind: 'ConfigMap', namespace, name }
  return { code: 'NGX_SETTING_REFERENCE', severity: 'warning', object, path: `data["${key}"]`, message, fallback }
}
