import { describe, expect, test } from 'vitest'
import type { ClusterSummary } from '../engine/summarize-cluster.ts'
import type { TraceRequest } from '../engine/trace-request.ts'
import type { TraceResult } from '../path/path.ts'
import { applyPageEvent, initialPageState, type PageEvent, type PageState, type PageUpdate } from './page-state.ts'

const tea: TraceRequest = { kind: 'name', name: 'tea.shop', type: 'A', client: '' }
const milk: TraceRequest = { ...tea, name: 'milk.shop' }
const result: TraceResult = {
  headline: 'Answers 10.96.10.1',
  tone: 'good',
  remarks: [],
  diagram: { cards: [], wires: [] },
  explanation: { where: 'dns', what: 'answers' },
}
const summary: ClusterSummary = {
  inputName: 'examples/shop',
  generation: 1,
  loadError: undefined,
  counts: [],
  services: [],
  nodes: [],
  pods: [],
}

function play(events: readonly PageEvent[], from: PageState = initialPageState): PageUpdate {
  return events.reduce<PageUpdate>(({ state }, event) => applyPageEvent(state, event), { state: from, effects: [] })
}

describe('the page', () => {
  test('a question is asked, shown and put into the address', () => {
    const { state, effects } = play([{ kind: 'asked', traceRequest: tea }])
    expect(state).toMatchObject({ view: 'path', formTab: 'name', currentRequest: tea, traceState: { kind: 'asking' } })
    expect(effects).toEqual([
      { kind: 'ask', sequenceNumber: 1, traceRequest: tea },
      { kind: 'go', hash: '#name?name=tea.shop', addsHistoryEntry: true },
    ])
  })

  test('an answer to an earlier question is late and changes nothing', () => {
    const { state } = play([
      { kind: 'asked', traceRequest: tea },
      { kind: 'asked', traceRequest: milk },
      { kind: 'answered', sequenceNumber: 1, result },
    ])
    expect(state.traceState.kind).toBe('asking')
    expect(play([{ kind: 'answered', sequenceNumber: 2, result }], state).state.traceState).toEqual({
      kind: 'answered',
      result,
    })
  })

  test('while the next one is asked the last answer stays', () => {
    const { state } = play([
      { kind: 'asked', traceRequest: tea },
      { kind: 'answered', sequenceNumber: 1, result },
      { kind: 'asked', traceRequest: milk },
    ])
    expect(state.traceState).toEqual({ kind: 'asking', previousResult: result })
  })

  test('a question that means nothing is refused in words', () => {
    const { state } = play([
      { kind: 'asked', traceRequest: tea },
      { kind: 'refused', sequenceNumber: 1, message: 'expected a name' },
    ])
    expect(state.traceState).toEqual({ kind: 'refused', message: 'expected a name' })
  })

  test('a link asks, fills the form, and asks nothing when it leads back to the same question', () => {
    const first = play([
      { kind: 'moved', pageLocation: { view: 'path', traceRequest: tea, selectedCardId: 'plugin 0 cache' } },
    ])
    expect(first.state).toMatchObject({ selectedCardId: 'plugin 0 cache', drafts: { name: tea } })
    expect(first.effects).toEqual([{ kind: 'ask', sequenceNumber: 1, traceRequest: tea }])
    const away = play([{ kind: 'moved', pageLocation: { view: 'map' } }], first.state)
    const back = play(
      [{ kind: 'moved', pageLocation: { view: 'path', traceRequest: tea, selectedCardId: '' } }],
      away.state,
    )
    expect(back.state.view).toBe('path')
    expect(back.effects).toEqual([])
  })

  test('a card is part of the address, but no page of its own', () => {
    const { effects } = play([
      { kind: 'asked', traceRequest: tea },
      { kind: 'card-chosen', selectedCardId: 'plugin 0 cache' },
    ])
    expect(effects).toEqual([{ kind: 'go', hash: '#name?name=tea.shop&at=plugin+0+cache', addsHistoryEntry: false }])
  })

  test('when the input changed what is shown is asked again, and everything is checked', () => {
    const { state, effects } = play([
      { kind: 'asked', traceRequest: tea },
      { kind: 'answered', sequenceNumber: 1, result },
      { kind: 'loaded', summary: { ...summary, generation: 2 } },
    ])
    expect(effects).toEqual([{ kind: 'ask', sequenceNumber: 2, traceRequest: tea }, { kind: 'check' }])
    expect(state).toMatchObject({ traceState: { kind: 'asking', previousResult: result } })
  })

  test.each([
    { kind: 'loaded', summary: { ...summary, loadError: 'a file is gone' } },
    { kind: 'lost', message: 'a file is gone' },
  ])('without the current input ($kind), no result remains and a late one is ignored', (event) => {
    const answer = { kind: 'answered', sequenceNumber: 1, result }
    const { state } = play([{ kind: 'asked', traceRequest: tea }, answer, event, answer])
    expect(state).toMatchObject({ loadError: 'a file is gone', traceState: { kind: 'none' }, currentRequest: tea })
  })

  test('each form keeps what was typed into it', () => {
    const url: TraceRequest = { kind: 'url', method: 'GET', url: 'https://shop.exa', headers: [] }
    const { state } = play([
      { kind: 'drafted', traceRequest: tea },
      { kind: 'drafted', traceRequest: url },
      { kind: 'form-chosen', formTab: 'name' },
    ])
    expect(state).toMatchObject({ formTab: 'name', drafts: { name: tea, url } })
  })

  test('an object that was closed before it was read stays closed', () => {
    const ref = { kind: 'Service', namespace: 'shop', name: 'tea' }
    const opened = play([{ kind: 'object-wanted', ref }])
    expect(opened.effects).toEqual([{ kind: 'read-object', ref }])
    const { state } = play(
      [{ kind: 'object-closed' }, { kind: 'object-read', ref, text: 'kind: Service\n' }],
      opened.state,
    )
    expect(state.dialogObject).toBeUndefined()
  })

  test('an object that was read, be it a copy of its name, is shown', () => {
    const ref = { kind: 'Service', namespace: 'shop', name: 'tea' }
    const text = 'kind: Service\n'
    const { state } = play([
      { kind: 'object-wanted', ref },
      { kind: 'object-read', ref: { ...ref }, text },
    ])
    expect(state.dialogObject).toEqual({ ref, text })
  })

  test('a new filter starts with the first portion of the map again', () => {
    const { state } = play([{ kind: 'more-wanted' }, { kind: 'filtered', filter: 'tea' }])
    expect(state).toMatchObject({ filter: 'tea', rowLimit: initialPageState.rowLimit })
  })
})
