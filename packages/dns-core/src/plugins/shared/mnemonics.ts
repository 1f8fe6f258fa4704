// Parses the names of record types, classes and response codes in plugin arguments, with the tables that CoreDNS uses
// (miekg/dns StringToType and related maps). Names are case-sensitive, numeric forms such as TYPE65280 are rejected,
// and response code 16 is BADSIG, not BADVERS. Each function returns `undefined` for a name that it rejects.
//
// The general parsers that are imported below follow other rules, so each function corrects their results.

import { className, classNumber, rcodeNumber, typeName, typeNumber } from '../../message/record-types.ts'

/** Parses a record type: `AAAA` gives 28. COMPAT: CoreDNS also accepts `None` and `Reserved`. */
export function parseTypeMnemonic(mnemonic: string): number | undefined {
  if (mnemonic === 'None') return 0
  if (mnemonic === 'Reserved') return 65535
  const number = typeNumber(mnemonic)
  if (number === undefined || /^TYPE[0-9]/.test(mnemonic)) return undefined
  // `typeNumber` also accepts lower case, so check that the text is the exact name.
  return typeName(number) === mnemonic ? number : undefined
}

/** Parses a class: `IN` gives 1. */
export function parseClassMnemonic(mnemonic: string): number | undefined {
  // `classNumber` does not know the obsolete CSNET class (RFC 1035 §3.2.4).
  if (mnemonic === 'CS') return 2
  const number = classNumber(mnemonic)
  if (number === undefined || /^CLASS[0-9]/.test(mnemonic)) return undefined
  return className(number) === mnemonic ? number : undefined
}

/** Parses a response code: `NXDOMAIN` gives 3. */
export function parseRcodeMnemonic(mnemonic: string): number | undefined {
  if (Object.hasOwn(corednsOnlyRcodes, mnemonic)) return corednsOnlyRcodes[mnemonic]
  return mnemonic === mnemonic.toUpperCase() && mnemonic !== 'BADVERS' ? rcodeNumber(mnemonic) : undefined
}

/** Names that CoreDNS accepts and `rcodeNumber` does not. NOTIMPL is another spelling of NOTIMP. */
const corednsOnlyRcodes: { readonly [mnemonic: string]: number } = { DSOTYPENI: 11, BADSIG: 16, NOTIMPL: 4 }
