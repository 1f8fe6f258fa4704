// The types that every stage (step) of the ingress pipeline receives from pipeline.ts. The pipeline turns Kubernetes
// objects into nginx's configuration. A stage runs once for each key, such as each Ingress, and runs again only if
// something that it read has changed.

import type { Ingress, Problem } from '@kubewire/kube-model'
import type { RoutingContext } from '../../generate/routing/routing.ts'
import type { ConfigForm } from '../../read/flags/form.ts'
import type { Model } from '../../read/model/model.ts'
import type { TranslationBase } from '../../read/translate/model-parts.ts'
import type { Graph } from '../graph/graph.ts'
import type { ClusterView, PipelineInputs } from '../graph/inputs.ts'
import type { Quarantine } from '../quarantine/quarantine.ts'
import type { SettingTexts } from '../quarantine/rejected-settings.ts'
import type { NamedExtension } from '../quarantine/state-options.ts'
import type { PipelineOutputs } from './outputs.ts'

/**
 * Everything that is derived from the flags, the main ConfigMap, IngressClasses and the user's extension module. When
 * it changes, every stage runs again for every key. `TranslationBase` adds the parsed flags and ConfigMap, and
 * `PipelineInputs` adds the lookups of Kubernetes objects and DNS names.
 */
export interface PipelineSettings extends TranslationBase, PipelineInputs {
  /** The main ConfigMap's data as it is applied, with rejected values removed or replaced. */
  readonly configMapData: SettingTexts
  /** The user's module from the flag `--extension`, which can add annotations or change the generated configuration. */
  readonly extension: NamedExtension | undefined
  /** Reports whether this controller serves an Ingress. It may append to `problems`. */
  readonly isSelected: (ingress: Ingress, problems: Problem[]) => boolean
  /** How much of the configuration, such as endpoints and hosts, is held by Lua instead of written in nginx.conf. */
  readonly configForm: ConfigForm
  /**
   * Returns the context for converting servers into entries of the routing table, from which Lua serves hosts without a
   * reload. `model` has the servers and backends, and must have been built with these settings.
   */
  readonly buildRouting: (model: Model) => RoutingContext
}

/**
 * The dependencies of the functions that add stages to the pipeline.
 */
export interface StageContext {
  /** Holds the stages, and tracks what each of them reads. */
  readonly graph: Graph
  /** The live state of the cluster. */
  readonly view: ClusterView
  /** The results of the stages, which later stages read. */
  readonly outputs: PipelineOutputs
  /** The objects and settings that nginx has rejected. */
  readonly quarantine: Quarantine
  readonly settings: () => PipelineSettings
}
