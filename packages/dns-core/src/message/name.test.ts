import { describe, expect, it } from 'vitest'
import { compareNames, foldName, isUnder, isValidName, labelsOf, longestZone, parentName } from './name.ts'

describe('names', () => {
  it.each([
    ['example.org.', 'a.example.org.', true, 'a name below its zone'],
    ['example.org.', 'example.org.', true, 'the apex'],
    ['.', 'anything.', true, 'everything is below the root'],
    ['example.org.', 'badexample.org.', false, 'a label that only ends with the zone name'],
    ['lab.', 'one\\.lab.', false, 'an escaped dot does not separate labels'],
    ['lab.', 'one\\\\.lab.', true, 'an escaped backslash before a dot'],
  ])('the zone %s contains %s: %s (%s)', (zone, name, expected) => {
    expect(isUnder(zone, name)).toBe(expected)
  })

  it('splits labels at unescaped dots only', () => {
    expect(labelsOf('a\\.b.c.')).toEqual(['a\\.b', 'c'])
    expect(parentName('a\\.b.c.')).toBe('c.')
    expect(parentName('.')).toBe('.')
  })

  it('picks the longest zone that contains a name', () => {
    expect(longestZone(['.', 'org.', 'example.org.'], 'a.example.org.')).toBe('example.org.')
    expect(longestZone(['net.'], 'a.example.org.')).toBeUndefined()
  })

  it('rejects empty labels, labels over 63 bytes and names over 255 bytes', () => {
    expect(isValidName(`${'a'.repeat(63)}.org`)).toBe(true)
    expect(isValidName(`${'a'.repeat(64)}.org`)).toBe(false)
    expect(isValidName(`${'a.'.repeat(127)}`)).toBe(true)
    expect(isValidName(`${'a.'.repeat(128)}`)).toBe(false)
    expect(isValidName('a..b')).toBe(false)
  })

  it('sorts names by their labels from the right, and folds them to lower case', () => {
    expect(['b.a.', 'a.b.', 'a.'].sort(compareNames)).toEqual(['a.', 'b.a.', 'a.b.'])
    expect(foldName('ExAmple.')).toBe('example.')
  })
})
