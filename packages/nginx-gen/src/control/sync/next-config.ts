// Holds the nginx.conf that the controller is testing and loading, with its files and shared-memory data (endpoints,
// certificates and routes). The `Pipeline`, which computes all of these from the cluster, keeps changing during a
// reload. So `NextConfig` copies the data that matches its nginx.conf, and `addPushedChange` adds the changes that the
// controller pushes to the running workers in the meantime.

import type { SettingsClass } from '../../generate/routing/classes/settings-class.ts'
import type { DynamicData } from '../../generate/shared-memory/backends.ts'
import type { DataChange } from '../../generate/shared-memory/changes.ts'
import type { NamedFile } from '../../read/model/tls.ts'
import type { WantedBaseConfig } from '../pipeline/base-config-stages.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import type { PipelineSettings } from '../pipeline/stage-parts.ts'
import { type AccessUpdate, uncommittedAccessChanges } from './applied-access.ts'
import { allDynamicData } from './pending.ts'

/**
 * What an nginx.conf was rendered from: its settings classes, and its base configuration, which is the rest of the
 * file.
 */
export interface RenderedConfig {
  readonly baseConfig: WantedBaseConfig
  readonly settingsClasses: readonly SettingsClass[]
  readonly settings: PipelineSettings
  /**
   * Identifies the Secrets, ConfigMaps and regexes that Gateways and routes use. If nginx rejects a later
   * configuration, this tells which of them it has accepted before.
   */
  readonly gatewayContentKeys: readonly string[]
}

/**
 * The number of unused settings classes to keep in nginx.conf. Each costs nginx a few kilobytes, but saves a reload if
 * it is needed again.
 */
const maxUnusedClasses = 64

/** A configuration that is about to be loaded, with its data. */
export class NextConfig implements RenderedConfig {
  readonly baseConfig: WantedBaseConfig
  readonly settings: PipelineSettings
  readonly settingsClasses: readonly SettingsClass[]
  /** The members of `settingsClasses` that some route uses. */
  readonly usedSettingsClasses: readonly SettingsClass[]
  readonly gatewayContentKeys: readonly string[]
  readonly text: string
  readonly files: NamedFile[]
  readonly data: { readonly [K in keyof DynamicData]: Record<string, string> }
  /** The routes that were pushed after rendering, with `null` for a removal. The new workers may have missed them. */
  readonly routesPushedSinceRender: Record<string, string | null> = {}
  /**
   * The changes to Ingress hosts and Gateway API routes that take effect with this configuration, oldest first. They
   * are tracked because a path that gains an access check is denied until nginx applies that check.
   */
  readonly accessUpdates: AccessUpdate[]

  constructor(pipeline: Pipeline, running: RenderedConfig | undefined) {
    const { baseConfig, outputs, settings, options } = pipeline
    // Keep an unused settings class only if it is still valid: the settings are unchanged, and it refers to no file,
    // since that file may be removed.
    const earlierClasses = running?.settings === settings ? running.settingsClasses : []
    const refersToFile = (settingsClass: SettingsClass): boolean =>
      JSON.stringify(settingsClass).includes(options.filesDir)
    const unused = earlierClasses
      .filter(
        (settingsClass) =>
          outputs.settingsClasses.get(settingsClass.name) === undefined && !refersToFile(settingsClass),
      )
      .slice(0, maxUnusedClasses)
    this.baseConfig = baseConfig
    this.settings = settings
    this.gatewayContentKeys = pipeline.quarantine.usedContents()
    this.usedSettingsClasses = outputs.settingsClasses.values()
    this.settingsClasses = [...this.usedSettingsClasses, ...unused]
    this.text = baseConfig.printWithClasses(this.settingsClasses)
    this.files = [...outputs.files.values()]
    this.data = allDynamicData(outputs)
    this.accessUpdates = [uncommittedAccessChanges(outputs)]
  }

  /** Adds a pushed change to the data. The change must use only settings classes that this configuration has. */
  addPushedChange(change: DataChange, files: readonly NamedFile[]): void {
    for (const kind of ['backends', 'servers', 'certificates', 'routes'] as const)
      for (const [key, text] of Object.entries(change[kind]))
        if (text === null) delete this.data[kind][key]
        else this.data[kind][key] = text
    Object.assign(this.routesPushedSinceRender, change.routes)
    this.files.push(...files)
  }
}
