import { assertionScenarios } from '../../policy/assertions/mocks.ts'
import { gateReferee } from '../../policy/gate/referee.ts'
import { boundary } from './boundary.ts'
import { clientAddressScenarios } from './client-address.ts'
import { addApplications, makeEdits, prepareDeployments } from './deployments.ts'
import { extensionHostScenarios, extensionMistakeScenarios } from './extensions.ts'
import { extremeScenarios } from './gateway-extremes.ts'
import { peerScenarios } from './gateway-peers.ts'
import { gatewayScenarios } from './gateways.ts'
import { growth } from './growth.ts'
import { headerMatchScenarios } from './header-matches.ts'
import { isolationScenarios } from './isolation.ts'
import { keyMaterialScenarios } from './key-material.ts'
import { manyRouteScenarios } from './many-routes.ts'
import { observeMigration } from './migration/observe.ts'
import { missingInputScenarios } from './missing-inputs.ts'
import { moveScenarios } from './move-to-gateway.ts'
import { oldWorkerScenarios } from './old-workers.ts'
import { outageScenarios } from './outages.ts'
import { mixedPortScenarios } from './passthrough-beside-https.ts'
import { postgres } from './postgres.ts'
import { routeDataScenarios } from './route-data.ts'
import { routeHeaderScenarios } from './route-headers.ts'
import { sessionReferee } from './session-referee.ts'
import { prepareSessions, sessionScenarios } from './sessions.ts'
import { sharedNginxScenarios } from './shared-nginx.ts'
import { servesStreams, streamNginxScenarios } from './stream-nginx.ts'
import { swapScenarios } from './swap.ts'
import { tlsNameScenarios } from './tls-names.ts'
import { terminationScenarios, terminationScenariosWithNjs } from './tls-termination.ts'
import { transparencyScenarios } from './transparency/compare.ts'
import { cookieCases } from './transparency/cookie-cases.ts'
import { generatedCases } from './transparency/generated-cases.ts'
import { ingressCases } from './transparency/ingress-cases.ts'
import { protocolCases } from './transparency/protocol-cases.ts'
import { routeCases } from './transparency/route-cases.ts'
import { upgrade } from './upgrade.ts'
import { withoutReloadScenarios } from './without-reload.ts'

/** Everything that can run in a lab, by name. */
export const scenarios = {
  gateReferee,
  ...assertionScenarios,
  ...isolationScenarios,
  ...sharedNginxScenarios,
  ...clientAddressScenarios,
  ...swapScenarios,
  ...gatewayScenarios,
  ...extremeScenarios,
  ...peerScenarios,
  ...missingInputScenarios,
  ...streamNginxScenarios,
  ...headerMatchScenarios,
  ...manyRouteScenarios,
  ...routeDataScenarios,
  ...routeHeaderScenarios,
  ...withoutReloadScenarios,
  ...moveScenarios,
  ...mixedPortScenarios,
  ...oldWorkerScenarios,
  ...outageScenarios,
  ...extensionHostScenarios,
  ...extensionMistakeScenarios,
  ...sessionScenarios,
  ...keyMaterialScenarios,
  ...tlsNameScenarios,
  ...terminationScenarios,
  ...terminationScenariosWithNjs,
  ...transparencyScenarios,
  ...ingressCases,
  ...routeCases,
  ...protocolCases,
  ...cookieCases,
  ...generatedCases,
  prepareSessions,
  sessionReferee,
  prepareDeployments,
  makeEdits,
  observeMigration,
  addApplications,
  boundary,
  growth,
  postgres,
  servesStreams,
  upgrade,
}
