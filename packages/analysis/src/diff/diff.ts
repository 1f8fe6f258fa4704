// Implements `diffDns` and `diffProxy`, which each compare the behaviour of one component for two inputs, such as two
// revisions of a repository's manifests. They compare the DNS records or Service rules that the component derives from
// the objects. `diff` in diff-all.ts combines them with the Ingress diff.

import type { Corefile } from '../cluster/corefile.ts'
import { checkNodeName, type ProxySettings } from '../input/proxy-input.ts'
import { type Source, toInput } from '../input/to-input.ts'
import { buildDiffResult, type DiffResult } from './diff-result.ts'
import { withStableAssumedAddresses } from './fields/assumed-addresses.ts'
import { dnsChanges } from './fields/dns-effects.ts'
import { proxyChanges } from './fields/proxy-effects.ts'

/**
 * Returns the DNS records that differ between two inputs. If `corefile` is given, both inputs use it. Otherwise each
 * uses its own, and changed Corefile lines are reported too. Use `diff` to compare all components at once.
 */
export function diffDns(before: Source, after: Source, corefile?: Corefile, plugins?: Corefile['plugins']): DiffResult {
  const [oldInput, newInput] = [toInput(before), toInput(after)]
  // Addresses that manifests lack, such as cluster IPs, are invented. `withStableAssumedAddresses` gives each object
  // the one that it got in the old input, so that an invented address does not count as a change.
  return buildDiffResult(
    [oldInput, newInput],
    dnsChanges(oldInput, withStableAssumedAddresses(oldInput)(newInput), corefile, plugins),
  )
}

/**
 * Returns the Service addresses, endpoints and traffic policies that differ between two inputs. Use `diff` to compare
 * all components at once.
 */
export function diffProxy(before: Source, after: Source, settings: ProxySettings = {}): DiffResult {
  const [oldInput, newInput] = [toInput(before), toInput(after)]
  // Throws if the inputs have Nodes, but none with the name in `settings.node`.
  checkNodeName([oldInput.snapshot, newInput.snapshot], settings)
  return buildDiffResult(
    [oldInput, newInput],
    proxyChanges(oldInput.snapshot, withStableAssumedAddresses(oldInput)(newInput).snapshot, settings),
  )
}
