// Finds what nginx rejects, by testing configurations of parts of the cluster: first the contents of Gateways, then the
// ConfigMap, then Ingresses that are invalid by themselves, then Ingresses that conflict with others.

import { type Ingress, keyOf, type ObjectKey } from '@kubewire/kube-model'
import type { Pipeline } from '../pipeline/pipeline.ts'
import { type IngressTest, isolateInvalid, type Rejection, withVariablesOf } from '../quarantine/isolate.ts'
import { keysByDependency, mainConfigMap, plainIngress, type SettingTexts } from '../quarantine/left-out-settings.ts'
import type { Quarantined } from '../quarantine/quarantine.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import { findGuilty } from '../quarantine/search.ts'
import type { ConfigTest } from './sync-port.ts'
import { Trial, type TrialPart } from './trial.ts'

/** What a search works with. All of it is taken from the pipeline at the start, since that goes on changing. */
interface Search {
  readonly test: (part: TrialPart) => Promise<Rejection | undefined>
  /** Those that nginx has accepted before come first. */
  readonly ingresses: readonly Ingress[]
  readonly settings: SettingTexts
}

/** What to quarantine; nothing if nginx accepts the Ingresses, Gateways and settings of the pipeline. */
export async function findRejected(
  pipeline: Pipeline,
  test: ConfigTest,
  parallelTests: number,
): Promise<readonly Quarantined[]> {
  const trial = new Trial(pipeline)
  const entryOf = pipeline.quarantiner()
  const all = pipeline.outputs.translated.values().map(({ reading }) => reading.ingress)
  const isAccepted = (one: Ingress): boolean =>
    isSameIngress(pipeline.quarantine.lastGood.ingresses.get(keyOf(one)) ?? {}, one)
  const [accepted, fresh] = [all.filter(isAccepted), all.filter((one) => !isAccepted(one))]
  const search: Search = {
    test: (part) => test(trial.render(part)),
    ingresses: [...accepted, ...fresh],
    settings: pipeline.settings.texts,
  }
  const findSetting = settingFinder(pipeline, search)
  const testIngresses = withVariablesOf(all, (ingresses) => search.test({ ingresses }))
  const entriesOf = (found: Iterable<readonly [Ingress, Rejection]>): readonly Quarantined[] =>
    [...found].flatMap(([ingress, { message }]) => entryOf(keyOf(ingress), message))
  const steps = [
    async () => {
      // Some settings, such as global authentication, only appear in the location of an Ingress.
      const sample = all.slice(0, 1).map(plainIngress)
      const rejection = await testIngresses(sample)
      if (rejection === undefined) return []
      const suspects = trial.contents()
      const contents = await findContents(search, suspects, rejection)
      // One of the suspects may be invalid too, and would fail every test of the settings.
      return contents.length > 0 ? contents : findSetting({ ingresses: sample, without: suspects }, rejection)
    },
    async () => entriesOf(await isolateInvalid(fresh, testIngresses, parallelTests)),
    async () => entriesOf(await isolateInvalid(accepted, testIngresses, parallelTests)),
    async () => entriesOf(await findConflicts(search.ingresses, testIngresses)),
  ]
  for (const step of steps) {
    const found = await step()
    if (found.length > 0) return found
  }
  return []
}

async function findContents(
  { test, settings }: Search,
  suspects: readonly string[],
  rejection: Rejection,
): Promise<readonly Quarantined[]> {
  const testOnly = (kept: readonly string[]): Promise<Rejection | undefined> =>
    test({ ingresses: [], without: suspects.filter((key) => !kept.includes(key)) })
  if (suspects.length === 0 || (await testOnly(suspects)) === undefined) return []
  const { guilty } = await findGuilty(suspects, rejection, testOnly)
  return guilty.map(({ item, refusal }) => ({
    kind: 'content',
    key: item,
    settings,
    reason: `nginx rejects it: ${refusal.message}`,
  }))
}

function settingFinder(
  { settings: { texts }, view, options, quarantine }: Pipeline,
  { test, ingresses: all }: Search,
): (sample: TrialPart, rejection: Rejection) => Promise<readonly Quarantined[]> {
  const written = mainConfigMap(view.snapshot(), options.options.configMap as ObjectKey | undefined)?.data ?? {}
  return async (sample, rejection) => {
    const testOnly = (kept: readonly string[]): Promise<Rejection | undefined> => {
      const settings = Object.fromEntries(Object.entries(texts).filter(([key]) => kept.includes(key)))
      return withVariablesOf(all, (ingresses) => test({ ...sample, ingresses, settings }))(sample.ingresses)
    }
    const [found] = (await findGuilty(keysByDependency(texts), rejection, testOnly, 1)).guilty
    const isRepeated = quarantine.list('setting').some(({ key }) => key === found?.item)
    if (found === undefined || (isRepeated && !quarantine.lastGood.settings[found.item]))
      throw new Error(`nginx rejects the configuration: ${rejection.message}`)
    // What nginx has rejected then is the last good value.
    if (isRepeated) quarantine.lastGood.settings = { ...quarantine.lastGood.settings, [found.item]: '' }
    return [{ kind: 'setting', key: found.item, value: written[found.item] ?? '', reason: found.refusal.message }]
  }
}

async function findConflicts(
  ingresses: readonly Ingress[],
  test: IngressTest<Rejection>,
): Promise<readonly (readonly [Ingress, Rejection])[]> {
  // The search would blame the last Ingress for a failure that does not repeat.
  const rejection = await test(ingresses)
  const { guilty = [] } = rejection === undefined ? {} : await findGuilty(ingresses, rejection, test)
  return guilty.map(({ item, refusal }) => [item, refusal])
}
