// Chooses the client addresses from which current-rules.ts tests a URL, and simulates the request from each. A
// simulation returns a `Diagnosis`: a verdict, and the steps of the connection (`hops`). A hop that filters by client
// address lists its source `ranges`.

import { sampleAddressesForCidrs } from '../diff/samples/clients.ts'
import { boundaryAddresses, sampleInternetAddress, samplePrivateAddresses } from '../engine/clients/client.ts'
import type { ExplainOptions } from '../engine/explain-context.ts'
import type { Question } from '../engine/read-question.ts'
import type { Input } from '../input/input.ts'
import { type ConnectionAnswer, explainVerdict } from './explain.ts'

/** The client address that stands for an unspecified client outside the cluster. */
const anyExternalClient = ''

/** The result of one request from one client. */
export interface ClientResult {
  /** The client's address, or `anyExternalClient`. */
  readonly from: string
  readonly credentials: 'all' | 'none'
  readonly diagnosis: ConnectionAnswer
}

/** Runs `explain` for one URL from each client address. By default, the clients have all credentials. */
type ExplainFrom = (
  clients: readonly string[],
  credentials?: ClientResult['credentials'],
) => Promise<readonly ClientResult[]>

/** The source ranges that apply to a request, with one list for each hop that filters by address. */
type RangeLists = readonly (readonly string[])[]

/** Reports whether the client is denied, even if it may get around that. */
export function isDenied({ diagnosis }: ClientResult): boolean {
  return diagnosis.verdict === 'fails' || diagnosis.bypassed !== undefined
}

export function createExplainFrom(input: Input, sampleRequest: Question, options: ExplainOptions): ExplainFrom {
  return (clients, credentials = 'all') =>
    Promise.all(
      clients.map(async (from) => ({
        from,
        credentials,
        diagnosis: await explainVerdict(input, { ...sampleRequest, from, credentials: [credentials] }, options),
      })),
    )
}

/**
 * Chooses the clients for a URL, and returns their results. It starts with an external client, and adds private
 * addresses if that client fails. If these requests meet source ranges, it returns results for other clients instead:
 * sample addresses inside and outside the ranges (`sampleAddressesForCidrs`).
 */
export async function explainFromSampleClients(
  explainFrom: ExplainFrom,
): Promise<{ readonly clientResults: readonly ClientResult[]; readonly rangeLists: RangeLists }> {
  const outside = await explainFrom([anyExternalClient])
  const initialResults = outside.some(isDenied) ? [...outside, ...(await explainFrom(samplePrivateAddresses))] : outside
  const rangeLists = initialResults.flatMap(({ diagnosis }) =>
    diagnosis.hops.flatMap(({ ranges }) => (ranges ? [ranges] : [])),
  )
  if (rangeLists.length === 0) return { clientResults: initialResults, rangeLists }
  // If a request from the internet never reaches the routing stage, the load balancer is taken to be internal. Then
  // only a private address can show that a source range denies a client.
  const [fromInternet] = await explainFrom([sampleInternetAddress])
  const isInternal = fromInternet?.diagnosis.hops.every(({ stage }) => stage !== 'route')
  return {
    clientResults: await explainFrom(
      sampleAddressesForCidrs(isInternal ? [...rangeLists, samplePrivateAddresses] : rangeLists),
    ),
    rangeLists,
  }
}

/**
 * Explains the request from the addresses at the edges of the source ranges. With nginx's `satisfy any`, credentials
 * admit every address, so if none is denied the requests are repeated without credentials.
 */
export async function explainAtRangeBoundaries(
  explainFrom: ExplainFrom,
  rangeLists: RangeLists,
): Promise<readonly ClientResult[]> {
  const addresses = boundaryAddresses(rangeLists.flat())
  const clientResults = await explainFrom(addresses)
  return clientResults.some(isDenied) ? clientResults : explainFrom(addresses, 'none')
}
