// Parses the names of record types, classes and response codes in plugin arguments, with the tables that CoreDNS uses
// (miekg/dns StringToType and related maps). Names are case-sensitive, numeric forms such as TYPE65280 are rejected,
// and code 16 is BADSIG, not BADVERS.

import { className, classNumber, rcodeNumber, typeName, typeNumber } from '../../message/record-types.ts'

/** Parses a record type: `AAAA` gives 28. COMPAT: `None` and `Reserved` are valid types. */
export function parseTypeMnemonic(mnemonic: string): number | undefined {
  const number = mnemonic === 'None' ? 0 : mnemonic === 'Reserved' ? 65535 : typeNumber(mnemonic)
  // `typeNumber` also accepts lower case and `TYPE28`, so check that the text is the exact name.
  return number !== undefined && typeName(number) === mnemonic && !/^TYPE[0-9]/.test(mnemonic) ? number : undefined
}

/** Parses a class: `IN` gives 1. */
export function parseClassMnemonic(mnemonic: string): number | undefined {
  if (mnemonic === 'CS') return 2
  const number = classNumber(mnemonic)
  return number !== undefined && className(number) === mnemonic && !/^CLASS[0-9]/.test(mnemonic) ? number : undefined
}

/** Parses a response code: `NXDOMAIN` gives 3. */
export function parseRcodeMnemonic(mnemonic: string): number | undefined {
  if (Object.hasOwn(otherCodes, mnemonic)) return otherCodes[mnemonic]
  return mnemonic === mnemonic.toUpperCase() && mnemonic !== 'BADVERS' ? rcodeNumber(mnemonic) : undefined
}

const otherCodes: { readonly [mnemonic: string]: number } = { DSOTYPENI: 11, BADSIG: 16, NOTIMPL: 4 }
