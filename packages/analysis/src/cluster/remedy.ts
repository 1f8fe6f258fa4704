// Prints how to decide an undecided answer, in the syntax of the entry point that the user called.

import { optionsOfControllerFlags } from '../input/ingress-input.ts'
import type { DoubtReason, Setting } from './doubt-reason.ts'

/** The command line, a scenario file, a matcher of `@kubewire/testing`, or a function of this package. */
export type RemedySyntax = 'command' | 'scenario' | 'matcher' | 'library'

const ifComplete = 'if the files are the whole cluster'

const questionRemedies = {
  from: "pass the client's address as from",
  credentials: "pass { credentials: ['none'] } or { credentials: ['all'] }",
}

const remediesBySyntax = {
  command: {
    complete: `pass --complete ${ifComplete}`,
    podCidr: 'set networks.pods in kubewire.yaml',
    from: 'pass it with --from ADDRESS',
    credentials: 'ask with --credentials none or --credentials all',
  },
  scenario: {
    complete: `set complete: true ${ifComplete}`,
    podCidr: 'set podCidr: CIDR',
    from: 'set from: ADDRESS',
    credentials: 'set credentials: [none] or credentials: [all]',
  },
  matcher: {
    complete: `pass { isComplete: true } to loadCluster ${ifComplete}`,
    podCidr: "pass { podCidr: 'CIDR' } to loadCluster",
    ...questionRemedies,
  },
  library: {
    complete: `pass { isComplete: true } ${ifComplete}`,
    podCidr: 'set podCidrs on the input',
    ...questionRemedies,
  },
}

/** Returns `fix`, which changes the objects, followed by the setting that would decide the answer instead. */
export function printRemedy(fix: string | undefined, reason: DoubtReason, syntax: RemedySyntax): string {
  const setting = reason.kind === 'missing' && reason.setting && printSetting(reason.setting, syntax)
  return [fix, setting].filter(Boolean).join('; or ')
}

/** Returns undefined if the entry point has no such setting. */
function printSetting(setting: Setting, syntax: RemedySyntax): string | undefined {
  if (setting.name === 'configMap') {
    const keys = setting.keys.join(' and ')
    if (syntax === 'scenario') return `set ${keys} in the scenario's configMap`
    return syntax === 'command' ? `set ${keys} under controller.config in kubewire.yaml` : undefined
  }
  if (setting.name === 'private') {
    const { entry } = setting
    const line = {
      command: `pass --private ${entry}`,
      scenario: `set private: [${entry}]`,
      matcher: `pass { private: ['${entry}'] } to loadCluster`,
      library: `pass { private: ['${entry}'] }`,
    }
    return `${line[syntax]} if its address is private`
  }
  if (setting.name === 'host') {
    const header = `Host: ${setting.value}`
    if (syntax === 'command') return `pass it with -H '${header}'`
    return syntax === 'scenario' ? `set headers: {${header}}` : `pass { headers: ['${header}'] }`
  }
  if (setting.name !== 'flag') return remediesBySyntax[syntax][setting.name]
  const { flag, value } = setting
  if (syntax === 'command') return `pass --${flag}=${value}`
  if (syntax === 'scenario') return `set flags: [--${flag}=${value}]`
  const options = `{ ingress: ${JSON.stringify(optionsOfControllerFlags({ [flag]: value }))} }`
  return syntax === 'matcher' ? `pass ${options} to loadCluster` : `pass ${options}`
}
