// Recomputes only what a change affects. Work is split into cells, such as one for each Ingress or backend. A cell reads
// inputs and tables, and puts values into tables. The graph records both, so it is the index of what each object affects.

import { type StageName, stageOrder } from './stage-order.ts'

interface Cell {
  readonly stage: Stage
  readonly key: string
  reads: string[]
  /** Table, key, value, table, key, value, … */
  puts: unknown[]
}

/** The cells of one kind. */
export interface Stage {
  readonly name: StageName
  readonly compute: (key: string) => void
  readonly cells: Map<string, Cell>
  /** The keys to compute in the next run. */
  readonly dirty: Set<string>
}

/** How a table treats changes. */
export interface TableOptions<V> {
  /** Readers are not recomputed for an equal value. Default: identity. */
  readonly isEqual?: (a: V, b: V) => boolean
  readonly onChange?: (key: string, before: V | undefined, after: V | undefined) => void
  /** Whether it remembers the values of the last `commit`. */
  readonly hasJournal?: boolean
}

/** The cells, and who reads what. */
export class Graph {
  readonly #stages: Stage[] = []
  readonly #tables: Table<never>[] = []
  readonly #readers = new Map<string, Cell[]>()
  #current: Cell | undefined

  /** Adds a stage at its place in `stageOrder`. */
  stage(name: StageName, compute: (key: string) => void): Stage {
    const stage = { name, compute, cells: new Map(), dirty: new Set<string>() }
    this.#stages.push(stage)
    this.#stages.sort((a, b) => stageOrder.indexOf(a.name) - stageOrder.indexOf(b.name))
    return stage
  }

  table<V>(options: TableOptions<V> = {}): Table<V> {
    const table = new Table(this, `#${this.#tables.length}`, options)
    this.#tables.push(table as unknown as Table<never>)
    return table
  }

  /** Records that the running cell, if there is one, depends on an input. */
  read(input: string): void {
    const cell = this.#current
    if (cell === undefined || this.#readers.get(input)?.at(-1) === cell) return
    cell.reads.push(input)
    append(this.#readers, input, cell)
  }

  isRead(input: string): boolean {
    return this.#readers.has(input)
  }

  /** Marks the readers of an input for the next run; false if it has none. */
  invalidate(input: string): boolean {
    for (const { stage, key } of this.#readers.get(input) ?? []) stage.dirty.add(key)
    return this.#readers.delete(input)
  }

  /** Marks every cell after the running one. */
  invalidateAll(): void {
    for (const { cells, dirty } of this.#stages.slice(1)) for (const key of cells.keys()) dirty.add(key)
  }

  /** Computes the marked cells. If one throws, it stays marked. */
  run(): void {
    for (const stage of this.#stages) {
      if (stage.dirty.size === 0) continue
      try {
        for (const key of stage.dirty) {
          this.#compute(stage.cells.get(key) ?? { stage, key, reads: [], puts: [] })
          stage.dirty.delete(key)
        }
      } finally {
        this.#current = undefined
        for (const table of this.#tables) table.flush()
      }
    }
  }

  /** For `Table`. */
  recordPut(table: unknown, key: string, value: unknown): void {
    this.#current?.puts.push(table, key, value)
  }

  #compute(cell: Cell): void {
    const { stage, key, reads, puts } = cell
    for (const input of reads) remove(this.#readers, input, cell)
    for (let at = 0; at < puts.length; at += 3)
      (puts[at] as Table<unknown>).retract(puts[at + 1] as string, puts[at + 2])
    cell.reads = []
    cell.puts = []
    stage.cells.set(key, cell)
    this.#current = cell
    stage.compute(key)
    if (cell.reads.length + cell.puts.length === 0) stage.cells.delete(key)
    // An array that has grown keeps spare room, and there are cells for each of thousands of hosts.
    cell.reads = cell.reads.slice()
    cell.puts = cell.puts.slice()
  }
}

/** Values by key. A value stays until the cell that put it is computed again, and a key may have values of several cells. */
export class Table<V> {
  /** Grows with every change. */
  version = 0
  readonly #graph: Graph
  readonly #name: string
  readonly #options: TableOptions<V>
  readonly #values = new Map<string, V[]>()
  /** The values before the running stage. */
  readonly #touched = new Map<string, readonly V[]>()
  readonly #journal = new Map<string, V | undefined>()

  constructor(graph: Graph, name: string, options: TableOptions<V>) {
    this.#graph = graph
    this.#name = name
    this.#options = options
  }

  put(key: string, value: V): void {
    this.#touch(key)
    append(this.#values, key, value)
    this.#graph.recordPut(this, key, value)
  }

  /** The values of a key, in no particular order. */
  all(key: string): readonly V[] {
    this.#graph.read(`${this.#name} ${key}`)
    return this.#values.get(key) ?? []
  }

  get(key: string): V | undefined {
    return this.all(key)[0]
  }

  /** Like `all`, for a cell that `onChange` marks. */
  peek(key: string): readonly V[] {
    return this.#values.get(key) ?? []
  }

  /** Each key with one of its values. */
  entries(): readonly (readonly [string, V])[] {
    this.#graph.read(this.#name)
    return Array.from(this.#values, ([key, [value]]) => [key, value as V])
  }

  values(): readonly V[] {
    return this.entries().map(([, value]) => value)
  }

  /** The keys whose value differs from that of the last `commit`, with their value now. */
  changes(): readonly (readonly [string, V | undefined])[] {
    return Array.from(this.#journal.keys(), (key) => [key, this.peek(key)[0]])
  }

  /** The value of a key at its last `commit`. */
  committed(key: string): V | undefined {
    return this.#journal.has(key) ? this.#journal.get(key) : this.peek(key)[0]
  }

  commit(keys: Iterable<string> = this.#journal.keys()): void {
    for (const key of keys) this.#journal.delete(key)
  }

  /** Makes these the committed values, although the keys may have changed since. */
  commitValues(entries: Iterable<readonly [string, V | undefined]>): void {
    for (const [key, value] of entries)
      if (value === this.peek(key)[0]) this.#journal.delete(key)
      else this.#journal.set(key, value)
  }

  /** Makes these the committed values of the whole table. */
  commitAll(values: { readonly [key: string]: V }): void {
    const keys = new Set([...this.#values.keys(), ...Object.keys(values)])
    this.#journal.clear()
    this.commitValues(Array.from(keys, (key) => [key, Object.hasOwn(values, key) ? values[key] : undefined]))
  }

  /** For `Graph`. */
  retract(key: string, value: V): void {
    this.#touch(key)
    remove(this.#values, key, value)
  }

  /** For `Graph`: tells the readers of the keys that a stage has changed. */
  flush(): void {
    const { isEqual = Object.is, onChange, hasJournal } = this.#options
    for (const [key, before] of this.#touched) {
      const after = this.peek(key)
      if (before.length === after.length && before.every((value, at) => isEqual(value, after[at] as V))) continue
      this.version++
      if (hasJournal) this.commitValues([[key, this.#journal.has(key) ? this.#journal.get(key) : before[0]]])
      this.#graph.invalidate(`${this.#name} ${key}`)
      this.#graph.invalidate(this.#name)
      onChange?.(key, before[0], after[0])
    }
    this.#touched.clear()
  }

  #touch(key: string): void {
    if (!this.#touched.has(key)) this.#touched.set(key, this.peek(key).slice())
  }
}

function append<V>(lists: Map<string, V[]>, key: string, value: V): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [value])
  else list.push(value)
}

function remove<V>(lists: Map<string, V[]>, key: string, value: V): void {
  const list = lists.get(key) ?? []
  const at = list.indexOf(value)
  if (at < 0) return
  list[at] = list.at(-1) as V
  list.pop()
  if (list.length === 0) lists.delete(key)
}
