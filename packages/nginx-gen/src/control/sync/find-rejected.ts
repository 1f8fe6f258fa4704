// Finds out what to quarantine (leave out of the configuration) after `nginx -t` has rejected a new nginx.conf, so
// that the rest of the cluster can still be served.
//
// It tests configurations rendered from parts of the cluster, and looks for the cause in this order:
//
// 1. a Gateway *content*: a Secret, ConfigMap or regex that a Gateway or route uses;
// 2. a key of the main ConfigMap;
// 3. an Ingress that is invalid by itself;
// 4. an Ingress that conflicts with others.
//
// `nginx -t` also fails for reasons such as a full disk, so a search yields only *suspects*. `confirmSuspects` keeps
// those for which the test `testWith` fails while the *control* test `testWithout` passes. Each resulting entry gets a
// `retest`, which releases it from the quarantine once it passes.
//
// An object is *served* if the running nginx has it in this version. Its *last good* version is the last one that nginx
// accepted. The *pipeline* is the part of the controller that translates Kubernetes objects into the configuration.

import { type Ingress, keyOf, type ObjectKey } from '@kubewire/kube-model'
import type { Pipeline } from '../pipeline/pipeline.ts'
import { type ConfigCheck, confirmSuspects } from '../quarantine/confirm-suspects.ts'
import { findInvalidIngresses, withUnknownVariableRetry } from '../quarantine/isolate.ts'
import { errorRefersTo, type Rejection } from '../quarantine/match-error.ts'
import { mainConfigMap, type SettingTexts } from '../quarantine/rejected-settings.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import { findGuilty } from '../quarantine/search.ts'
import { buildSettingsTestIngress } from '../quarantine/settings-search.ts'
import { createIngressRetest, createRetest } from './create-retest.ts'
import { findInvalidSetting, type SettingSearch } from './find-invalid-setting.ts'
import type { RetestableEntry } from './retries.ts'
import { type ClusterSubset, SubsetRenderer } from './subset-renderer.ts'
import type { ConfigTest } from './sync-port.ts'

/** The configuration that nginx is serving. */
export interface RunningConfigProbe {
  /** Runs `nginx -t` on this configuration again. */
  readonly test: ConfigCheck
  /** The keys of the Gateway contents that it uses. */
  readonly gatewayContentKeys: readonly string[]
  /**
   * Reports whether this configuration has itself been failing `nginx -t`, and blocking a change, for too long. Even
   * Ingresses and ConfigMap keys that it serves may then be quarantined.
   */
  hasFailedTooLong(): boolean
}

/**
 * If more new Ingresses than this have the same error, such as an unknown directive, only one of them is confirmed by a
 * test.
 */
const maxConfirmationsPerError = 16

/**
 * Returns the entries to quarantine, or an empty list if no Ingress, Gateway content or setting is confirmed as the
 * cause.
 *
 * @throws Error if nginx must keep its current configuration, for example because that fails `nginx -t` too
 */
export function findEntriesToQuarantine(
  pipeline: Pipeline,
  test: ConfigTest,
  parallelTests: number,
  running?: RunningConfigProbe,
): Promise<readonly RetestableEntry[]> {
  return new RejectionSearch(pipeline, test, parallelTests, running).run()
}

/**
 * Checks whether the failure is caused by the operator's extension, a module that the `--extension` flag loads. It
 * compares the current version with the last one that nginx accepted, and returns the test that only the current
 * version fails, if there is one.
 */
export async function findExtensionFailure(pipeline: Pipeline, test: ConfigTest): Promise<ConfigCheck | undefined> {
  const renderer = new SubsetRenderer(pipeline)
  const all = pipeline.outputs.ingressesToTranslate.values().map(({ parsed }) => parsed.ingress)
  const minimalIngresses = all.slice(0, 1).map(buildSettingsTestIngress)
  // An Ingress or a setting may be invalid too, so also try with a minimal Ingress, and then with default settings.
  for (const subset of [
    { ingresses: all },
    { ingresses: minimalIngresses },
    { ingresses: minimalIngresses, settings: {} },
  ]) {
    const testWithout = createRetest(test, renderer.render({ ...subset, usesLastGoodExtension: true }))
    const [confirmed] = await confirmSuspects([
      { testWithout, testWith: createRetest(test, renderer.render(subset)), isServed: false },
    ])
    if (confirmed !== undefined) return confirmed.testWith
  }
  return undefined
}

/**
 * One run of the search. It copies what it needs from the pipeline at the start, because the pipeline keeps changing.
 */
class RejectionSearch {
  readonly #pipeline: Pipeline
  readonly #testConfig: ConfigTest
  readonly #parallelTests: number
  readonly #running: RunningConfigProbe | undefined
  readonly #renderer: SubsetRenderer
  /** Builds the quarantine entry of an Ingress from its key and nginx's error. */
  readonly #quarantineEntriesOf: ReturnType<Pipeline['createQuarantineEntryBuilder']>
  readonly #allIngresses: readonly Ingress[]
  /** The Ingresses of `#allIngresses` that nginx has already accepted in this version. The others are *new*. */
  readonly #servedIngresses: ReadonlySet<Ingress>
  /**
   * A minimal valid Ingress to include in tests, because some settings, such as global authentication, appear only in
   * an Ingress's location.
   */
  readonly #minimalIngresses: readonly Ingress[]
  /** The versions of the main ConfigMap's data. */
  readonly #settings: SettingSearch['settings']

  constructor(pipeline: Pipeline, test: ConfigTest, parallel: number, running: RunningConfigProbe | undefined) {
    const { lastGood } = pipeline.quarantine
    const configMap = mainConfigMap(
      pipeline.view.snapshot(),
      pipeline.options.options.configMap as ObjectKey | undefined,
    )
    this.#pipeline = pipeline
    this.#testConfig = test
    this.#parallelTests = parallel
    this.#running = running
    this.#renderer = new SubsetRenderer(pipeline)
    this.#quarantineEntriesOf = pipeline.createQuarantineEntryBuilder()
    this.#allIngresses = pipeline.outputs.ingressesToTranslate.values().map(({ parsed }) => parsed.ingress)
    this.#servedIngresses = new Set(
      this.#allIngresses
        .filter((one) => isSameIngress(lastGood.ingresses.get(keyOf(one)) ?? {}, one))
        .filter((one) => !pipeline.outputs.servedIngresses.committed(keyOf(one))?.isDenied),
    )
    this.#minimalIngresses = this.#allIngresses.slice(0, 1).map(buildSettingsTestIngress)
    this.#settings = {
      applied: pipeline.settings.configMapData,
      inCluster: configMap?.data ?? {},
      lastGood: lastGood.settings,
    }
  }

  async run(): Promise<readonly RetestableEntry[]> {
    // If even a minimal Ingress fails, the cause is a Gateway content or a setting.
    const rejection = await this.#testSubset({ ingresses: this.#minimalIngresses })
    if (rejection !== undefined) return this.#findInvalidContentsOrSetting(rejection)
    const newIngresses = this.#allIngresses.filter((one) => !this.#servedIngresses.has(one))
    const onlyNew = newIngresses.length === 1 ? newIngresses[0] : undefined
    const invalidNew =
      onlyNew === undefined ? await this.#findInvalidIngresses(newIngresses) : await this.#testOnlyNewIngress(onlyNew)
    return invalidNew.length > 0 ? invalidNew : this.#findInvalidServedOrConflicts(newIngresses)
  }

  async #findInvalidContentsOrSetting(rejection: Rejection): Promise<readonly RetestableEntry[]> {
    const allContents = this.#renderer.gatewayContentKeys()
    const invalidContents = await this.#findInvalidContents(allContents)
    // Test the settings without any Gateway contents, because an invalid one would fail every test.
    return invalidContents.length > 0 ? invalidContents : this.#findInvalidSetting(allContents, rejection)
  }

  /** Continues the search when no new Ingress is invalid by itself. */
  async #findInvalidServedOrConflicts(newIngresses: readonly Ingress[]): Promise<readonly RetestableEntry[]> {
    // If the running configuration now fails too, the cause may be a full disk or the like, so nothing is quarantined
    // until `hasFailedTooLong`.
    const runningError = await this.#running?.test()
    if (runningError !== undefined) {
      const blocking = this.#running?.hasFailedTooLong() ? await this.#findBlockingIngresses(newIngresses) : []
      if (blocking.length > 0) return blocking
      throw new Error(`nginx rejects the running configuration too: ${runningError.message}`)
    }
    const invalidServed = await this.#findInvalidIngresses([...this.#servedIngresses], this.#running?.test)
    return invalidServed.length > 0 ? invalidServed : this.#findConflicts([...this.#servedIngresses, ...newIngresses])
  }

  /** Finds the Ingresses that block a reload while the running configuration fails `nginx -t` too. */
  async #findBlockingIngresses(newIngresses: readonly Ingress[]): Promise<readonly RetestableEntry[]> {
    const invalid = await this.#findInvalidIngresses([...this.#servedIngresses])
    if (invalid.length > 0 || newIngresses.length === 0) return invalid
    // The object that breaks the running configuration may have been deleted since, so test the current Ingresses
    // together.
    return this.#findConflicts([...this.#servedIngresses, ...newIngresses])
  }

  /**
   * Runs `nginx -t` on a part of the cluster. If it fails on an unknown variable, `withUnknownVariableRetry` repeats it
   * with an Ingress whose snippet defines that variable.
   */
  #testSubset(subset: ClusterSubset): Promise<Rejection | undefined> {
    const test = withUnknownVariableRetry(this.#allIngresses, (ingresses) =>
      this.#testConfig(this.#renderer.render({ ...subset, ingresses })),
    )
    return test(subset.ingresses)
  }

  /**
   * Finds the items that nginx rejects in combination with the items before them, by bisection. Returns those that
   * `confirmSuspects` confirms, each with nginx's `message` and with the valid items that precede it (`before`).
   *
   * @param subsetOf - returns the part of the cluster to test for a selection of the items
   * @param isServed - reports whether the running nginx already serves an item
   */
  async #bisectAndConfirm<T>(
    items: readonly T[],
    subsetOf: (kept: readonly T[]) => ClusterSubset,
    isServed: (item: T) => boolean,
  ) {
    const test = (kept: readonly T[]): Promise<Rejection | undefined> => this.#testSubset(subsetOf(kept))
    const rejection = items.length === 0 ? undefined : await test(items)
    // `findGuilty` bisects the list, and returns each `item` that makes the test fail, with its error as `refusal`.
    const culprits = rejection === undefined ? [] : (await findGuilty(items, rejection, test)).guilty
    const culpritItems = new Set(culprits.map(({ item }) => item))
    const suspects = culprits.map(({ item, refusal: { message } }) => {
      const before = items.slice(0, items.indexOf(item)).filter((other) => !culpritItems.has(other))
      const testWithout: ConfigCheck = () => test(before)
      const testWith: ConfigCheck = () => test([...before, item])
      return { item, message, before, testWithout, testWith, isServed: isServed(item) }
    })
    return confirmSuspects(suspects, this.#running?.test)
  }

  async #findInvalidContents(all: readonly string[]): Promise<readonly RetestableEntry[]> {
    const subsetOf = (kept: readonly string[]): ClusterSubset => ({
      ingresses: [],
      excludedContentKeys: all.filter((key) => !kept.includes(key)),
    })
    const found = await this.#bisectAndConfirm(
      all,
      subsetOf,
      (key) => this.#running?.gatewayContentKeys.includes(key) === true,
    )
    return found.map(({ item, message, before }) => ({
      kind: 'content',
      key: item,
      settings: this.#settings.applied,
      reason: `nginx rejects it: ${message}`,
      retest: createRetest(this.#testConfig, this.#renderer.render(subsetOf([...before, item]))),
    }))
  }

  /** Searches the keys of the main ConfigMap. `excludedContentKeys` are left out of every test. */
  #findInvalidSetting(
    excludedContentKeys: readonly string[],
    rejection: Rejection,
  ): Promise<readonly RetestableEntry[]> {
    const subsetOf = (settings: SettingTexts): ClusterSubset => ({
      ingresses: this.#minimalIngresses,
      excludedContentKeys,
      settings,
    })
    const search: SettingSearch = {
      settings: this.#settings,
      quarantine: this.#pipeline.quarantine,
      running: this.#running,
      test: (settings) => this.#testSubset(subsetOf(settings)),
      retestOf: (settings) => createRetest(this.#testConfig, this.#renderer.render(subsetOf(settings))),
    }
    return findInvalidSetting(search, rejection)
  }

  /**
   * Tests the only new Ingress without a search. It is confirmed if it fails while `#minimalIngresses` alone passes
   * both before and after. The caller must have just run the earlier of those two control tests.
   */
  async #testOnlyNewIngress(ingress: Ingress): Promise<readonly RetestableEntry[]> {
    const rejection = await this.#testSubset({ ingresses: [...this.#minimalIngresses, ingress] })
    if (rejection === undefined || (await this.#testSubset({ ingresses: this.#minimalIngresses })) !== undefined)
      return []
    return this.#buildIngressEntries([ingress], rejection.message, { ingress, conflicting: [] })
  }

  /**
   * Returns the entries for the Ingresses that nginx rejects by themselves. `control` is a test of the running
   * configuration, an additional control for Ingresses that are already served.
   */
  async #findInvalidIngresses(
    ingresses: readonly Ingress[],
    control?: ConfigCheck,
  ): Promise<readonly RetestableEntry[]> {
    // The new Ingresses that already failed alone with an error about their own text. Confirming them needs no second
    // failing test.
    const failedAlone = new Map<Ingress, Rejection>()
    const test = async (subset: readonly Ingress[]): Promise<Rejection | undefined> => {
      const rejection = await this.#testSubset({ ingresses: [...this.#minimalIngresses, ...subset] })
      const only = subset.length === 1 ? subset[0] : undefined
      if (only === undefined || rejection === undefined) return rejection
      if (!this.#servedIngresses.has(only) && errorRefersTo(only, rejection)) failedAlone.set(only, rejection)
      return rejection
    }
    const found = await findInvalidIngresses(ingresses, test, this.#parallelTests)
    const testWithout: ConfigCheck = () => this.#testSubset({ ingresses: this.#minimalIngresses })
    const byRejection = Map.groupBy(found, ([, rejection]) => rejection)
    // Each suspect is an `ingress` to test. If it is confirmed, its `invalidIngresses` are quarantined.
    const suspects = [...byRejection].flatMap(([{ message }, entries]) => {
      const withSameError = entries.map(([ingress]) => ingress)
      const isServed = withSameError.some((one) => this.#servedIngresses.has(one))
      const confirmsOnlyOne = !isServed && withSameError.length > maxConfirmationsPerError
      const toConfirm = confirmsOnlyOne ? withSameError.slice(0, 1) : withSameError
      return toConfirm.map((ingress) => {
        const testWith: ConfigCheck = async () => failedAlone.get(ingress) ?? test([ingress])
        const invalidIngresses = confirmsOnlyOne ? withSameError : [ingress]
        return { ingress, invalidIngresses, message, testWithout, testWith, isServed }
      })
    })
    const confirmed = await confirmSuspects(suspects, control, this.#parallelTests)
    return confirmed.flatMap(({ ingress, invalidIngresses, message }) =>
      this.#buildIngressEntries(invalidIngresses, message, { ingress, conflicting: [] }),
    )
  }

  async #findConflicts(all: readonly Ingress[]): Promise<readonly RetestableEntry[]> {
    const found = await this.#bisectAndConfirm(
      all,
      (ingresses) => ({ ingresses }),
      (one) => this.#servedIngresses.has(one),
    )
    return found.flatMap(({ item, message, before }) =>
      this.#buildIngressEntries([item], message, { ingress: item, conflicting: before }),
    )
  }

  // Builds the quarantine entries for `invalidIngresses`. They are released when a test of `ingress` together with
  // `conflicting` passes.
  #buildIngressEntries(
    invalidIngresses: readonly Ingress[],
    message: string,
    { ingress, conflicting }: { readonly ingress: Ingress; readonly conflicting: readonly Ingress[] },
  ): readonly RetestableEntry[] {
    const candidate = this.#renderer.render({ ingresses: [...conflicting, ingress] })
    const retest = createIngressRetest(this.#pipeline, this.#testConfig, { ingress, conflicting, candidate })
    return invalidIngresses
      .flatMap((one) => this.#quarantineEntriesOf(keyOf(one), message))
      .map((entry) => ({ ...entry, retest }))
  }
}
