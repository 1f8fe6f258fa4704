// Parses and prints the zone-file text of LOC records (RFC 1876), for parse-record.ts and print-record.ts.
//
// The text is `LATITUDE LONGITUDE ALTITUDE [SIZE [HORIZONTAL_PRECISION [VERTICAL_PRECISION]]]`, such as
// `52 22 23.000 N 4 53 32.000 E -2m 1m`. The data has 16 bytes: the version (0), one byte each for the size and the two
// precisions, and four bytes each for latitude, longitude and altitude.

import { Buffer } from '../wire/buffer.ts'

/** An altitude is stored unsigned, as centimeters above a base that is 100 km below altitude 0 (RFC 1876 section 2). */
const altitudeBaseCm = 10_000_000

/** The largest size or precision in centimeters (RFC 1876 section 2). The bound also rejects Infinity. */
const maxCentimeters = 9e9

/** The encoding of 0 degrees latitude or longitude. */
const zeroDegrees = 2 ** 31

/** The range of an angle, and the letters of its two hemispheres. */
interface Axis {
  readonly maxDegrees: number
  readonly positive: string
  readonly negative: string
}

const latitudeAxis: Axis = { maxDegrees: 90, positive: 'N', negative: 'S' }
const longitudeAxis: Axis = { maxDegrees: 180, positive: 'E', negative: 'W' }

/** Converts the tokens after the record type to record data. Returns `undefined` if they are invalid. */
export function parseLocationText(tokens: readonly string[]): Uint8Array | undefined {
  const latitude = readAngle(tokens, latitudeAxis)
  if (latitude === undefined) return undefined
  const longitude = readAngle(latitude.rest, longitudeAxis)
  if (longitude === undefined) return undefined
  const [altitude = '', size = '1m', horizontal = '10000m', vertical = '10m', extraToken] = longitude.rest
  if (extraToken !== undefined) return undefined
  const encodedAltitude = encodeAltitude(altitude)
  if (encodedAltitude === undefined) return undefined
  const out = Buffer.alloc(16)
  for (const [i, text] of [size, horizontal, vertical].entries()) {
    const encodedSize = encodeSize(text)
    if (encodedSize === undefined) return undefined
    out.writeUInt8(encodedSize, 1 + i)
  }
  out.writeUInt32BE(latitude.encoded, 4)
  out.writeUInt32BE(longitude.encoded, 8)
  out.writeUInt32BE(encodedAltitude, 12)
  return Uint8Array.from(out)
}

/**
 * Reads `DEGREES [MINUTES [SECONDS]] HEMISPHERE` from the start of `tokens`. Returns the encoded angle, which is
 * `zeroDegrees` plus or minus its thousandths of an arc second, and the remaining tokens, or `undefined` if invalid.
 */
function readAngle(
  tokens: readonly string[],
  { maxDegrees, positive, negative }: Axis,
): { readonly encoded: number; readonly rest: readonly string[] } | undefined {
  const numberCount = tokens.findIndex((token) => !/^[0-9]+(?:\.[0-9]+)?$/.test(token))
  if (numberCount < 1 || numberCount > 3) return undefined
  const hemisphere = tokens[numberCount]?.toUpperCase()
  if (hemisphere !== positive && hemisphere !== negative) return undefined
  const [degrees = 0, minutes = 0, seconds = 0] = tokens.slice(0, numberCount).map(Number)
  if (minutes >= 60 || seconds >= 60) return undefined
  const milliarcseconds = Math.round(((degrees * 60 + minutes) * 60 + seconds) * 1000)
  if (milliarcseconds > maxDegrees * 3_600_000) return undefined
  const encoded = hemisphere === positive ? zeroDegrees + milliarcseconds : zeroDegrees - milliarcseconds
  return { encoded, rest: tokens.slice(numberCount + 1) }
}

/** Converts a length in meters, such as `-2.5m` or `10`, to centimeters. Returns `undefined` if it is invalid. */
function centimeters(text: string): number | undefined {
  if (!/^-?[0-9]+(?:\.[0-9]{1,2})?m?$/.test(text)) return undefined
  const value = Math.round(Number(text.replace(/m$/, '')) * 100)
  return Math.abs(value) <= maxCentimeters ? value : undefined
}

function encodeAltitude(text: string): number | undefined {
  const altitudeCm = centimeters(text)
  if (altitudeCm === undefined) return undefined
  const encoded = altitudeCm + altitudeBaseCm
  return encoded < 0 || encoded >= 2 ** 32 ? undefined : encoded
}

/**
 * Encodes a size or precision as the leading digit of its centimeters and a power of ten, four bits each: `2.5m` is cut
 * to 2 × 10² cm, or 0x22.
 */
function encodeSize(text: string): number | undefined {
  const sizeCm = centimeters(text)
  if (sizeCm === undefined || sizeCm < 0) return undefined
  let [digit, power] = [sizeCm, 0]
  for (; digit >= 10; power++) digit = Math.floor(digit / 10)
  return power > 9 ? undefined : digit * 16 + power
}

/** Formats record data as text. Returns `undefined` if its version or length is unsupported. */
export function printLocationText(bytes: Uint8Array): string | undefined {
  const data = Buffer.from(bytes)
  if (data.length !== 16 || data[0] !== 0) return undefined
  const latitude = angleText(data.readUInt32BE(4), latitudeAxis)
  const longitude = angleText(data.readUInt32BE(8), longitudeAxis)
  const altitudeMeters = (data.readUInt32BE(12) - altitudeBaseCm) / 100
  const sizes = [1, 2, 3].map((at) => `${sizeText(data.readUInt8(at))}m`)
  return [
    latitude,
    longitude,
    `${Number.isInteger(altitudeMeters) ? altitudeMeters : altitudeMeters.toFixed(2)}m`,
    ...sizes,
  ].join(' ')
}

function angleText(value: number, { positive, negative }: Axis): string {
  const milliarcseconds = Math.abs(value - zeroDegrees)
  const seconds = ((milliarcseconds % 60_000) / 1000).toFixed(3)
  const [degrees, minutes] = [Math.floor(milliarcseconds / 3_600_000), Math.floor(milliarcseconds / 60_000) % 60]
  const twoDigits = (part: number): string => String(part).padStart(2, '0')
  const hemisphere = value >= zeroDegrees ? positive : negative
  return `${twoDigits(degrees)} ${twoDigits(minutes)} ${seconds} ${hemisphere}`
}

/** Decodes a byte written by `encodeSize`, and formats it in meters. */
function sizeText(byte: number): string {
  const value = (byte >> 4) * 10 ** (byte & 15)
  return value % 100 === 0 ? String(value / 100) : (value / 100).toFixed(2)
}
