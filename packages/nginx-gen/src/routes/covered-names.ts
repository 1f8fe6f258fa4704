// Which wildcard or regex among the names of server blocks would take the requests of another host.

import { nativePattern } from '../values/native-pattern.ts'

/** Tenants write these regexes. Beyond these bounds a host counts as covered: its own server block is always right. */
const maxStepsPerMatch = 1e6
const maxStepsInAll = 3e8

/** Creates a lookup of a pattern that covers a name, or may do so. */
export function createCoverage(patterns: readonly string[]): (name: string) => string | undefined {
  const wildcards = new Set(patterns)
  const regexes = [...wildcards].filter((pattern) => pattern.startsWith('~'))
  let stepsLeft = maxStepsInAll
  const mayMatch = (pattern: string, name: string): boolean => {
    const { regex, steps } = nativePattern(pattern.slice(1), true)
    if (regex === undefined || steps(name.length) > Math.min(maxStepsPerMatch, stepsLeft)) return true
    stepsLeft -= Math.max(steps(name.length), 1000)
    return regex.test(name)
  }
  return (name) => {
    const covering = [...name.matchAll(/\./g)].flatMap(({ index }) => [
      `*${name.slice(index)}`,
      name.slice(index),
      `${name.slice(0, index)}.*`,
    ])
    return [`.${name}`, ...covering].find((one) => wildcards.has(one)) ?? regexes.find((one) => mayMatch(one, name))
  }
}
