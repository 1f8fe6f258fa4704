// Builds validation errors with the reasons and messages of apimachinery's `field.Error`. The validators return them,
// and mini-apiserver sends them as the causes of a 422 response.

import type { Json } from './json.ts'

/** A validation error for one field, as it appears in a Status object's `details.causes`. */
export interface FieldError {
  readonly reason?: string
  readonly message: string
  readonly field: string
}

/** Builds the error for a missing value. */
export function requiredField(field: string, detail: string = ''): FieldError {
  return { reason: 'FieldValueRequired', message: `Required value${detail === '' ? '' : `: ${detail}`}`, field }
}

/** Builds the error for an invalid value. */
export function invalidValue(field: string, value: Json | undefined, detail: string): FieldError {
  return { reason: 'FieldValueInvalid', message: `Invalid value: ${quoteValue(value)}: ${detail}`, field }
}

/**
 * Builds the error for a value outside an enumeration. The allowed values are listed in sorted order, as by the API
 * server.
 */
export function unsupportedValue(field: string, value: Json | undefined, allowed: readonly string[]): FieldError {
  const quoted = [...allowed].sort().map((name) => JSON.stringify(name))
  const list = quoted.length === 0 ? '' : `: supported values: ${quoted.join(', ')}`
  return { reason: 'FieldValueNotSupported', message: `Unsupported value: ${quoteValue(value)}${list}`, field }
}

/** Builds the error for a field that must not be set. */
export function forbiddenField(field: string, detail: string): FieldError {
  return { reason: 'FieldValueForbidden', message: `Forbidden: ${detail}`, field }
}

/** Builds the error for a repeated value that must be unique. */
export function duplicateValue(field: string, value: Json | undefined): FieldError {
  return { reason: 'FieldValueDuplicate', message: `Duplicate value: ${quoteValue(value)}`, field }
}

/** Builds the error for a value that exceeds a size in bytes. */
export function valueTooLong(field: string, maxBytes: number): FieldError {
  return { reason: 'FieldValueTooLong', message: `Too long: may not be more than ${maxBytes} bytes`, field }
}

function quoteValue(value: Json | undefined): string {
  return JSON.stringify(value ?? '')
}

/**
 * Shortens a long validation message for display. The middle is cut, because the message quotes the whole invalid
 * value, which may be an entire spec, and only then gives the reason.
 */
export function shortenMessage(message: string): string {
  return message.length > 240 ? `${message.slice(0, 80)}…${message.slice(-120)}` : message
}
