// Writes JUnit XML for the results of `kubewire lint` and `kubewire test`.

import { escapeLine } from '@kubewire/kube-model'

/** A `testcase` element. */
export interface JunitCase {
  readonly classname: string
  readonly name: string
  readonly outcome: 'passed' | 'failed' | 'skipped'
  readonly detail: string
}

/** A `testsuite` element. */
export interface JunitSuite {
  readonly name: string
  readonly cases: readonly JunitCase[]
  readonly durationMs?: number
}

/** Returns a complete XML document with the given suites. */
export function printJunitXml(name: string, suites: readonly JunitSuite[]): string {
  const head = `<testsuites name="${escapeXml(name)}" ${countAttributes(suites.flatMap(({ cases }) => cases))}>`
  return ['<?xml version="1.0" encoding="UTF-8"?>', head, ...suites.flatMap(suiteLines), '</testsuites>', ''].join('\n')
}

function suiteLines({ name, cases, durationMs }: JunitSuite): readonly string[] {
  const time = durationMs === undefined ? '' : ` time="${(durationMs / 1000).toFixed(3)}"`
  return [
    `<testsuite name="${escapeXml(name)}" ${countAttributes(cases)}${time}>`,
    ...cases.map(caseLine),
    '</testsuite>',
  ]
}

function countAttributes(cases: readonly JunitCase[]): string {
  const count = (wanted: JunitCase['outcome']): number => cases.filter(({ outcome }) => outcome === wanted).length
  return `tests="${cases.length}" failures="${count('failed')}" errors="0" skipped="${count('skipped')}"`
}

function caseLine({ classname, name, outcome, detail }: JunitCase): string {
  const open = `<testcase classname="${escapeXml(classname)}" name="${escapeXml(name)}"`
  const text = escapeXml(detail.split('\n').map(escapeLine).join('\n'))
  if (outcome === 'failed') return `${open}><failure message="${text.split('\n', 1)[0]}">${text}</failure></testcase>`
  if (outcome === 'skipped') return `${open}><skipped${text === '' ? '' : ` message="${text}"`}/></testcase>`
  return text === '' ? `${open}/>` : `${open}><system-out>${text}</system-out></testcase>`
}

const entities: { readonly [character: string]: string } = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' }

// Escapes markup, and substitutes U+FFFD for control characters other than tab and newline, lone surrogates, U+FFFE and
// U+FFFF. XML 1.0 cannot represent most of these.
function escapeXml(text: string): string {
  return text.replaceAll(
    /[&<>"]|[^\t\n\x20-\x7e\xa0-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu,
    (character) => entities[character] ?? '\ufffd',
  )
}
