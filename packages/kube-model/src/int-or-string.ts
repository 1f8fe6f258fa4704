/** A port given by number or by name (apimachinery's `intstr.IntOrString`). */
export type IntOrString = number | string

/**
 * Returns a port as a number if it is one or a string of up to five digits, and otherwise `undefined`, as for a named
 * port.
 */
export function asPortNumber(value: IntOrString | undefined): number | undefined {
  if (typeof value === 'number') return value
  return value !== undefined && /^[0-9]{1,5}$/.test(value) ? Number(value) : undefined
}
