// One mistake in a cluster's objects or in the options of a call.

import type { Seeded } from '../differential/seeded.ts'

// biome-ignore lint/suspicious/noExplicitAny: a damaged object has no type.
export type Loose = any

/** What a call is given. `protecting` may be damaged; `others` never are. */
export interface Input {
  readonly protecting: readonly Loose[]
  readonly others: readonly Loose[]
  readonly options: Loose
}

/** The arguments of a call with one mistake. */
export interface Damaged {
  readonly what: string
  readonly objects: Loose
  readonly options: Loose
  /** The kind of the damaged object, or `option`. */
  readonly kind: string
}

type Path = readonly (string | number)[]

/** Damages a value's type or syntax, a reference, a document, or an option that names an object. */
export function damage(random: Seeded, { protecting, others, options }: Input): Damaged {
  const target = random.pick(protecting)
  const name = `${target.kind} ${target.metadata.name}`
  const replaced = (what: string, ...replacement: Loose[]): Damaged => ({
    what: `${name}: ${what}`,
    objects: [others, protecting.flatMap((one) => (one === target ? replacement : [one]))],
    options,
    kind: target.kind,
  })
  if ('configMap' in options && random.chance(0.04)) {
    const configMap = random.pick(['main', 'edge/mian', 'egde/main', 'edge/main/x', 'edge/', 5])
    const objects = [others, protecting]
    return { what: `configMap: ${configMap}`, objects, options: { ...options, configMap }, kind: 'option' }
  }
  if (['ConfigMap', 'Secret'].includes(target.kind) && random.chance(0.1)) return replaced('left out')
  if (random.chance(0.04)) return replaced('broken YAML', `---\n${JSON.stringify(target, null, 1).slice(0, -1)}\n---\n`)
  const path = random.pick(pathsIn(target).filter(([first]) => first !== 'apiVersion'))
  const wrong = random.pick(
    wrongValues(
      path,
      path.reduce((value, key) => value[key], target),
    ),
  )
  return replaced(`${path.join('.')} = ${JSON.stringify(wrong)}`, withValue(target, path, wrong))
}

/** The path of every field and item. */
export function pathsIn(value: Loose): readonly Path[] {
  if (typeof value !== 'object' || value === null) return []
  return Object.keys(value).flatMap((text) => {
    const key = Array.isArray(value) ? Number(text) : text
    return [[key], ...pathsIn(value[key]).map((rest) => [key, ...rest])]
  })
}

/** Each is invalid, or names nothing. A valid value with another meaning cannot be told from intent. */
export function wrongValues(path: Path, value: Loose): readonly Loose[] {
  if (Array.isArray(value)) return [value[0], 'text', 5]
  if (typeof value === 'object') return [[value], 'text', 5]
  if (typeof value !== 'string') return [String(value), [value]]
  const key = String(path.at(-1))
  const wrong: Loose[] = [[value], { value }, 5, true]
  if (value === 'true' || value === 'false') wrong.push(value === 'true', 'ture')
  else if (/\d\/\d/.test(value)) wrong.push(value.replace(/\/\d+/, '/133'), value.replace(/\d+\/\d+/, '/8'))
  else if (key === 'path') wrong.push(value.slice(1), `${value}\n`)
  else if (key.endsWith('snippet')) wrong.push(`${value} }`, value.replace('deny', 'dney'), `${value} js_set $a b;`)
  else if (key === 'kind') wrong.push(value.toLowerCase().slice(0, 1) + value.slice(1))
  else wrong.push(`${value};`, `${value} {`)
  if (/^(?:name|secretName)$|secret$/.test(key) && !path.includes('ports')) wrong.push(`${value}-gone`)
  if (key === 'ingressClassName') wrong.push('ngnix', 'Nginx')
  return wrong
}

/** A copy with another value at a path. */
export function withValue(value: Loose, [key, ...rest]: Path, replacement: Loose): Loose {
  if (key === undefined) return replacement
  const copy = Array.isArray(value) ? [...value] : { ...value }
  copy[key] = withValue(value[key], rest, replacement)
  return copy
}
