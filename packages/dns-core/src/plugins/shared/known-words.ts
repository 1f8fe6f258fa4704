// Parses the names of record types, classes and response codes in plugin arguments, with the tables that CoreDNS uses
// (miekg/dns StringToType and related maps). Names are case-sensitive, numeric forms such as TYPE65280 are rejected,
// and code 16 is BADSIG, not BADVERS.

import { className, classNumber, rcodeNumber, typeName, typeNumber } from '../../message/record-types.ts'

/** Parses a record type: `AAAA` gives 28. COMPAT: `None` and `Reserved` are valid types. */
export function typeWord(word: string): number | undefined {
  const number = word === 'None' ? 0 : word === 'Reserved' ? 65535 : typeNumber(word)
  return number !== undefined && typeName(number) === word && !/^TYPE[0-9]/.test(word) ? number : undefined
}

/** Parses a class: `IN` gives 1. */
export function classWord(word: string): number | undefined {
  if (word === 'CS') return 2
  const number = classNumber(word)
  return number !== undefined && className(number) === word && !/^CLASS[0-9]/.test(word) ? number : undefined
}

/** Parses a response code: `NXDOMAIN` gives 3. */
export function rcodeWord(word: string): number | undefined {
  if (Object.hasOwn(otherCodes, word)) return otherCodes[word]
  return word === word.toUpperCase() && word !== 'BADVERS' ? rcodeNumber(word) : undefined
}

const otherCodes: { readonly [word: string]: number } = { DSOTYPENI: 11, BADSIG: 16, NOTIMPL: 4 }
