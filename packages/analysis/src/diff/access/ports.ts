// Compares external access that does not go through HTTP routing: load balancers, node ports, host ports and TCP/UDP
// listeners. Called by `diff`.
//
// The sides are the old and the new input. A `PortPath` is one way in to a port, with its source ranges and required
// credentials. Its `subject` and `portLabel` name the object and the port, and its `target` is the argument with which
// `kubewire explain` reaches it. An "answer" says whether one client is admitted on one side.

import { groupBy, printRef } from '@kubewire/kube-model'
import { isPrivateAddress, printClient } from '../../engine/client.ts'
import { publicationsOf } from '../../engine/publications.ts'
import { classify } from '../classify/classify.ts'
import { addressesFor, clientsAt } from '../classify/compare-host.ts'
import { addressToExplain, witnessOf } from '../classify/witness.ts'
import { type AccessAnswer, answerFor, mayBeAdmitted } from '../evaluate/answer.ts'
import { portsOfWorkloads } from '../evaluate/backends.ts'
import { type PortPath, portPaths } from '../evaluate/port-paths.ts'
import type { DiffSide } from '../evaluate/sides.ts'
import { firstOfEach } from '../samples/clients.ts'
import { unrenderedOnlyIn } from '../samples/workloads.ts'
import type { AccessEntry } from './entry.ts'

const closed: AccessAnswer = { outcome: 'not-admitted', text: 'is not open' }

/** Returns one entry for each port that is newly exposed or cut, and one for each protection that a port loses. */
export function portEntries([before, after]: readonly [DiffSide, DiffSide]): readonly AccessEntry[] {
  const inputs = [before.input, after.input] as const
  const byPort = (side: DiffSide): ReadonlyMap<string, readonly PortPath[]> =>
    groupBy(portPaths(side), ({ subject, portLabel }) => `${subject} ${portLabel}`)
  const [oldPorts, newPorts] = [byPort(before), byPort(after)]
  // The kind `entry` tells `classify` to compare whether an external client is admitted. `mayBeServedUnseen` reports
  // whether only the new side has an unrendered part, such as a remote chart, that might serve the client.
  const context = {
    kind: 'entry',
    oldWorkloads: () => portsOfWorkloads(before.input),
    mayBeServedUnseen: () => unrenderedOnlyIn(after.input, before.input).length > 0,
  } as const
  // Reports whether `explain` could reach a `svc/…` target by a path other than this port, such as the cluster IP if
  // the client has a private address. The `explain` command would then not demonstrate this change, so none is
  // suggested.
  const hasOtherPath = (subject: string, portLabel: string, target: string, address: string): boolean => {
    if (!target.startsWith('svc/')) return false
    if (isPrivateAddress(address)) return true
    const isRouteBackend = inputs.flatMap(publicationsOf).some(({ service }) => printRef(service) === subject)
    if (isRouteBackend) return true
    const allPaths = [...oldPorts.values(), ...newPorts.values()].flat()
    return allPaths.some((path) => path.target === target && path.portLabel !== portLabel)
  }
  return [...new Set([...newPorts.keys(), ...oldPorts.keys()])].flatMap((key) => {
    const [oldPaths = [], newPaths = []] = [oldPorts.get(key), newPorts.get(key)]
    const paths = [...newPaths, ...oldPaths]
    const { subject = '', portLabel = '', target } = paths[0] ?? {}
    // Test one client for each combination of address and credentials that the paths may treat differently.
    const findings = addressesFor(paths)
      .flatMap((address) => clientsAt(address, paths))
      .flatMap((client) => {
        const [oldAnswer, newAnswer] = [answerFor(oldPaths, client, closed), answerFor(newPaths, client, closed)]
        return classify(oldAnswer, newAnswer, context).map((finding) => ({ client, oldAnswer, newAnswer, finding }))
      })
      // Report only changes of access. `classify` puts all other differences in the section `changes`.
      .filter(({ finding }) => finding.section !== 'changes')
    return firstOfEach(findings, ({ finding }) => [finding.section, finding.protection]).map(
      ({ client, oldAnswer, newAnswer, finding }) => {
        const { section, protection } = finding
        // If something else now serves the client, such as a public load balancer, show that change instead of the old
        // and new answers.
        const isOtherFrontEnd = protection === undefined && oldAnswer.rule?.servedBy !== newAnswer.rule?.servedBy
        const [oldText, newText] = isOtherFrontEnd
          ? [oldAnswer.rule?.servedBy, newAnswer.rule?.servedBy]
          : [finding.before, finding.after]
        const address = addressToExplain(client, paths)
        const isPartialCut = section === 'cut' && mayBeAdmitted(newAnswer)
        const canExplain = target && address && !isPartialCut && !hasOtherPath(subject, portLabel, target, address)
        const explain = canExplain ? [target, '--from', address] : undefined
        const change = {
          subject,
          question: protection === undefined ? portLabel : `${portLabel}: ${protection}`,
          ...(oldText !== undefined && { before: oldText }),
          ...(newText !== undefined && { after: finding.isGuardRemoved ? 'none' : newText }),
          witness: witnessOf(
            inputs,
            { client: printClient(client), request: portLabel, explain },
            oldAnswer,
            newAnswer,
          ),
        }
        return { section, change }
      },
    )
  })
}
