// Creates the configuration errors that the Corefile parser and the plugins report, and formats each as the line that
// CoreDNS writes to stderr. Each is a `Problem`, the record that is also used for errors in Kubernetes objects. Its
// `path` names a field of such an object, so it is empty here. Its `fallback` tells the user what happens as a result.

import type { Problem } from '@kubewire/kube-model'
import type { DirectiveToken } from './directive.ts'

/** Creates a problem about the syntax or structure of a Corefile. */
export function corefileProblem(text: string, at: DirectiveToken, code = 'DNS_COREFILE_SYNTAX'): Problem {
  return {
    code,
    severity: 'error',
    object: { kind: 'Corefile', name: at.file },
    path: '',
    message: withParseErrorPrefix(text),
    fallback: 'the configuration is not used',
    position: { file: at.file, line: at.line },
  }
}

/** Creates a problem about a plugin's directive. `at` gives it a file and line. */
export function pluginProblem(plugin: string, text: string, at?: DirectiveToken): Problem {
  return {
    code: 'DNS_PLUGIN_CONFIG',
    severity: 'error',
    object: { kind: 'plugin', name: plugin },
    path: '',
    message: at === undefined ? sanitize(text) : withParseErrorPrefix(text),
    fallback: 'the configuration is not used',
    ...(at === undefined ? {} : { position: { file: at.file, line: at.line } }),
  }
}

/** Adds CoreDNS's prefix for parse errors, unless the text already has the prefix of a syntax error. */
function withParseErrorPrefix(text: string): string {
  return text.startsWith('Syntax error') ? sanitize(text) : `Error during parsing: ${sanitize(text)}`
}

/** Makes text from the file safe to print: escapes control characters, and truncates quoted values to 80 characters. */
function sanitize(text: string): string {
  const escaped = text.replaceAll(/\p{Cc}/gu, (character) => JSON.stringify(character).slice(1, -1))
  // `JSON.stringify` does not escape DEL and the C1 control characters.
  const visible = escaped.replaceAll(/[\u007f-\u009f]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`)
  const longQuotedValue = /(['"`])([^'"`]{80})[^'"`]+\1/g
  return visible.replaceAll(longQuotedValue, '$1$2…$1')
}

/**
 * COMPAT: in an error with a file position, CoreDNS prints the `plugin/NAME: ` prefix twice for these plugins, because
 * both the plugin and its caller add it.
 */
const pluginsWithDoublePrefix: ReadonlySet<string> = new Set(['bufsize'])

/**
 * Prints a problem as CoreDNS does, such as `plugin/cache: Corefile:4 - Error during parsing: unknown property 'x'`.
 */
export function printCorefileProblem(problem: Problem): string {
  const { object, position, message } = problem
  const prefix = object.kind === 'plugin' ? `plugin/${object.name}: ` : ''
  if (position === undefined) return `${prefix}${message}`
  const prefixCount = pluginsWithDoublePrefix.has(object.name) ? 2 : 1
  return `${prefix.repeat(prefixCount)}${position.file}:${position.line} - ${message}`
}
