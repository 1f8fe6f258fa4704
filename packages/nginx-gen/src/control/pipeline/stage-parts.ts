// The types that every stage (step) of the ingress pipeline receives from pipeline.ts. A cell is one run of a stage for
// one key, such as one Ingress; see ../graph/graph.ts.

import type { Ingress, Problem } from '@kubewire/kube-model'
import type { Routing } from '../../generate/routing/routing.ts'
import type { ConfigForm } from '../../read/flags/form.ts'
import type { Model } from '../../read/model/model.ts'
import type { TranslationBase } from '../../read/translate/model-parts.ts'
import type { Graph } from '../graph/graph.ts'
import type { ClusterView, Inputs } from '../graph/inputs.ts'
import type { Quarantine } from '../quarantine/quarantine.ts'
import type { SettingTexts } from '../quarantine/rejected-settings.ts'
import type { NamedExtension } from '../quarantine/state-options.ts'
import type { Outputs } from './outputs.ts'

/**
 * Everything that is derived from the flags, the main ConfigMap, IngressClasses and the user's extension module. When
 * it changes, every cell is recomputed.
 */
export interface PipelineSettings extends TranslationBase, Inputs {
  /** The main ConfigMap's data as it is applied, with rejected values removed or replaced. */
  readonly texts: SettingTexts
  readonly extension: NamedExtension | undefined
  /** Reports whether this controller serves an Ingress. */
  readonly isSelected: (ingress: Ingress, problems: Problem[]) => boolean
  readonly form: ConfigForm
  /** Returns the context for rendering the routing table entries of a model that has these settings. */
  readonly routingOf: (model: Model) => Routing
}

/**
 * The dependencies of the functions that add stages to the graph. `view` is the live state of the cluster, `outputs`
 * has the tables that the stages share, and `quarantine` lists the objects and settings that nginx has rejected.
 */
export interface StageParts {
  readonly graph: Graph
  readonly view: ClusterView
  readonly outputs: Outputs
  readonly quarantine: Quarantine
  readonly settings: () => PipelineSettings
}
