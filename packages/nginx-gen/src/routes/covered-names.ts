// Which wildcard or regex among the names of server blocks would take the requests of another host.

import { nativePattern } from '../values/native-pattern.ts'

/** Tenants write these regexes. Beyond this bound a host counts as covered: its own server block is always right. */
const maxStepsPerName = 1e6

/** Creates a lookup of a pattern that covers a name, or may do so. */
export function createCoverage(patterns: readonly string[]): (name: string) => string | undefined {
  const wildcards = new Set(patterns)
  const regexes = [...wildcards].filter((pattern) => pattern.startsWith('~'))
  let stepsLeft = 0
  const mayMatch = (pattern: string, name: string): boolean => {
    const { regex, steps } = nativePattern(pattern.slice(1), true)
    if (regex === undefined || steps(name.length) > stepsLeft) return true
    stepsLeft -= Math.max(steps(name.length), 5000)
    return regex.test(name)
  }
  return (name) => {
    stepsLeft = maxStepsPerName
    const covering = [...name.matchAll(/\./g)].flatMap(({ index }) => [
      `*${name.slice(index)}`,
      name.slice(index),
      `${name.slice(0, index)}.*`,
    ])
    return [`.${name}`, ...covering].find((one) => wildcards.has(one)) ?? regexes.find((one) => mayMatch(one, name))
  }
}
