// The packets of every proxy case through the simulated flat nftables layout.

import { expect, it } from 'vitest'
import { casesOfArea } from './find-cases.ts'
import { area } from './proxy/area.ts'

const cases = casesOfArea(area).cases.filter(({ data }) => JSON.stringify(data).includes('"flows":[{'))
const run = await area.open({
  target: 'ours',
  api: 'mini',
  via: 'library',
  settings: { layout: 'flat' },
  progress() {},
})

it.each(cases)('$suite/$name', async (file) => {
  expect((await run.runCase(file)).filter(({ outcome }) => outcome !== 'passed')).toEqual([])
})
