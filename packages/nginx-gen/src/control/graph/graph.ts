// The dependency graph behind the ingress pipeline (pipeline/pipeline.ts). Like a spreadsheet, it recomputes only what
// a change affects.
//
// - A *stage* is one step of the computation. Stages run in the order of stage-order.ts.
// - A *cell* is one run of a stage for one key, such as one Ingress. A stage with a single cell uses the key `''`.
// - A *table* carries values from one stage to later ones. Recomputing a cell first retracts all that it put into
//   tables.
// - An *input* is anything that a cell reads: a Kubernetes object (see inputs.ts), a table key or a whole table.
//
// The graph records what each cell reads. When an input changes, its readers are marked dirty, and `run` recomputes
// them. Cells are not created automatically: a caller, or a table's `onChange`, adds a new key to the stage's
// `dirtyKeys` set.
//
// For example, the cell `shop-web-80` of the stage `backends` reads the EndpointSlices of the Service `shop/web`, and
// puts their addresses into the table `sharedDictData.backends`. When a Pod becomes ready, only that cell runs again.
//
// A table whose content is sent to nginx keeps a *journal* of what nginx has not received yet. The caller sends the
// table's `uncommittedChanges()` and then calls `commit`, which records those values as delivered (*committed*). For
// each key that changes afterwards, the journal remembers the committed value.

import { type StageName, stageOrder } from './stage-order.ts'

interface Cell {
  readonly stage: PipelineStage
  readonly key: string
  /** The inputs that the cell read when it was last computed. */
  reads: string[]
  /** The arguments of the cell's `put` calls: table, key, value, table, key, value, … A flat list saves memory. */
  puts: unknown[]
}

/** One step of the pipeline. `compute` runs once for each dirty key. */
export interface PipelineStage {
  readonly name: StageName
  readonly compute: (key: string) => void
  readonly cells: Map<string, Cell>
  /** The keys of the cells to compute in the next run. */
  readonly dirtyKeys: Set<string>
}

/** Controls how a table detects and reports changes. */
export interface TableOptions<V> {
  /** Compares two values. If a new value equals the old one, its readers are not recomputed. Default: `Object.is`. */
  readonly isEqual?: (a: V, b: V) => boolean
  /** Called at the end of a stage for each key that it changed. If the key has several values, only one is passed. */
  readonly onChange?: (key: string, before: V | undefined, after: V | undefined) => void
  /** Whether the table keeps a journal, so that `uncommittedChanges` and `committed` work. */
  readonly hasJournal?: boolean
}

/** Holds the stages and tables, and records which cells read each input. */
export class Graph {
  readonly #stages: PipelineStage[] = []
  readonly #tables: PipelineTable<never>[] = []
  /** The cells that have read each input. A whole table is named like `#3`, and one of its keys like `#3 shop/web`. */
  readonly #readers = new Map<string, Cell[]>()
  /** The cell being computed. */
  #current: Cell | undefined

  /** Adds a stage. Its position in `stageOrder` decides when it runs. */
  stage(name: StageName, compute: (key: string) => void): PipelineStage {
    const stage = { name, compute, cells: new Map(), dirtyKeys: new Set<string>() }
    this.#stages.push(stage)
    this.#stages.sort((a, b) => stageOrder.indexOf(a.name) - stageOrder.indexOf(b.name))
    return stage
  }

  /** Adds a table. */
  table<V>(options: TableOptions<V> = {}): PipelineTable<V> {
    const table = new PipelineTable(this, `#${this.#tables.length}`, options)
    this.#tables.push(table as unknown as PipelineTable<never>)
    return table
  }

  /** Records that the cell being computed depends on an input. Does nothing outside a cell. */
  recordRead(input: string): void {
    const cell = this.#current
    // Skip a repeated read: only the current cell adds readers, so it would be the last one.
    if (cell === undefined || this.#readers.get(input)?.at(-1) === cell) return
    cell.reads.push(input)
    append(this.#readers, input, cell)
  }

  hasReaders(input: string): boolean {
    return this.#readers.has(input)
  }

  /**
   * Marks the cells that read an input as dirty, and forgets them until they read it again. Returns false if there are
   * none.
   */
  invalidate(input: string): boolean {
    for (const { stage, key } of this.#readers.get(input) ?? []) stage.dirtyKeys.add(key)
    return this.#readers.delete(input)
  }

  /** Marks every cell as dirty, except in the first stage. That stage, `settings`, is the one that calls this. */
  invalidateAll(): void {
    for (const { cells, dirtyKeys } of this.#stages.slice(1)) for (const key of cells.keys()) dirtyKeys.add(key)
  }

  /** Computes the dirty cells, stage by stage. A cell that throws stays dirty. */
  run(): void {
    for (const stage of this.#stages) {
      if (stage.dirtyKeys.size === 0) continue
      try {
        for (const key of stage.dirtyKeys) {
          this.#compute(stage.cells.get(key) ?? { stage, key, reads: [], puts: [] })
          stage.dirtyKeys.delete(key)
        }
      } finally {
        this.#current = undefined
        for (const table of this.#tables) table.flush()
      }
    }
  }

  /** Records that the cell being computed put a value into a table. Only `PipelineTable` calls this. */
  recordPut(table: unknown, key: string, value: unknown): void {
    this.#current?.puts.push(table, key, value)
  }

  #compute(cell: Cell): void {
    const { stage, key, reads, puts } = cell
    for (const input of reads) remove(this.#readers, input, cell)
    for (let at = 0; at < puts.length; at += 3) {
      const table = puts[at] as PipelineTable<unknown>
      const tableKey = puts[at + 1] as string
      const value = puts[at + 2]
      table.retract(tableKey, value)
    }
    cell.reads = []
    cell.puts = []
    stage.cells.set(key, cell)
    this.#current = cell
    stage.compute(key)
    // A cell that read and put nothing can never be invalidated or retracted, so it need not be kept.
    if (cell.reads.length + cell.puts.length === 0) stage.cells.delete(key)
    // Copy the arrays to drop their spare capacity, which adds up over the cells of thousands of hosts.
    cell.reads = cell.reads.slice()
    cell.puts = cell.puts.slice()
  }
}

/**
 * A multimap that cells write and read. A value stays until the cell that put it is recomputed, and several cells may
 * put values under one key. Reading from within a cell records a dependency, except with `getAllUntracked`.
 */
export class PipelineTable<V> {
  /** Incremented whenever a key changes. */
  version = 0
  readonly #graph: Graph
  readonly #name: string
  readonly #options: TableOptions<V>
  readonly #values = new Map<string, V[]>()
  /** For each key that the running stage has written, its values before that stage. */
  readonly #touched = new Map<string, readonly V[]>()
  /** The committed value of each key that has changed since. A table with a journal has one value per key. */
  readonly #journal = new Map<string, V | undefined>()

  constructor(graph: Graph, name: string, options: TableOptions<V>) {
    this.#graph = graph
    this.#name = name
    this.#options = options
  }

  /** Adds a value under a key, on behalf of the cell being computed. */
  put(key: string, value: V): void {
    this.#touch(key)
    append(this.#values, key, value)
    this.#graph.recordPut(this, key, value)
  }

  /** Returns the values of a key, in no particular order. */
  getAll(key: string): readonly V[] {
    this.#graph.recordRead(`${this.#name} ${key}`)
    return this.#values.get(key) ?? []
  }

  /** Returns one of the values of a key, for a table in which a key has only one. */
  get(key: string): V | undefined {
    return this.getAll(key)[0]
  }

  /** Like `getAll`, but records no dependency. A cell may use it if the table's `onChange` marks that cell as dirty. */
  getAllUntracked(key: string): readonly V[] {
    return this.#values.get(key) ?? []
  }

  /** Returns each key with one of its values. The calling cell then depends on the whole table. */
  entries(): readonly (readonly [string, V])[] {
    this.#graph.recordRead(this.#name)
    return Array.from(this.#values, ([key, [value]]) => [key, value as V])
  }

  values(): readonly V[] {
    return this.entries().map(([, value]) => value)
  }

  /**
   * Returns the keys that differ from their committed value, each with its current value (`undefined` if it was
   * removed).
   */
  uncommittedChanges(): readonly (readonly [string, V | undefined])[] {
    return Array.from(this.#journal.keys(), (key) => [key, this.getAllUntracked(key)[0]])
  }

  /** Returns the value that a key had when it was last committed. */
  committed(key: string): V | undefined {
    return this.#journal.has(key) ? this.#journal.get(key) : this.getAllUntracked(key)[0]
  }

  /** Records the current values of these keys (default: all) as committed. */
  commit(keys: Iterable<string> = this.#journal.keys()): void {
    for (const key of keys) this.#journal.delete(key)
  }

  /**
   * Records these values as committed, for a table that may have changed since they were sent. A key whose current
   * value is not the identical value is listed in `uncommittedChanges`.
   */
  commitValues(entries: Iterable<readonly [string, V | undefined]>): void {
    for (const [key, value] of entries)
      if (value === this.getAllUntracked(key)[0]) this.#journal.delete(key)
      else this.#journal.set(key, value)
  }

  /**
   * Records these values as the committed content of the whole table. Other keys count as committed without a value.
   */
  commitAll(values: { readonly [key: string]: V }): void {
    const keys = new Set([...this.#values.keys(), ...Object.keys(values)])
    this.#journal.clear()
    this.commitValues(Array.from(keys, (key) => [key, Object.hasOwn(values, key) ? values[key] : undefined]))
  }

  /** Removes a value that a cell put. Only `Graph` calls this, before it recomputes the cell. */
  retract(key: string, value: V): void {
    this.#touch(key)
    remove(this.#values, key, value)
  }

  /** Marks the readers of the changed keys as dirty, and updates the journal. `Graph` calls this after each stage. */
  flush(): void {
    const { isEqual = Object.is, onChange, hasJournal } = this.#options
    for (const [key, before] of this.#touched) {
      const after = this.getAllUntracked(key)
      const isUnchanged = before.length === after.length && before.every((value, at) => isEqual(value, after[at] as V))
      if (isUnchanged) continue
      this.version++
      if (hasJournal) {
        // Keep the key's committed value in the journal, or drop the entry if the key has returned to that value.
        const committed = this.#journal.has(key) ? this.#journal.get(key) : before[0]
        this.commitValues([[key, committed]])
      }
      this.#graph.invalidate(`${this.#name} ${key}`)
      this.#graph.invalidate(this.#name)
      onChange?.(key, before[0], after[0])
    }
    this.#touched.clear()
  }

  #touch(key: string): void {
    if (!this.#touched.has(key)) this.#touched.set(key, this.getAllUntracked(key).slice())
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
  // Order does not matter, so fill the gap with the last element.
  list[at] = list.at(-1) as V
  list.pop()
  if (list.length === 0) lists.delete(key)
}
