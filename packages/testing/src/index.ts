// Tests the DNS, Service and Ingress behaviour of manifest files without a cluster, under any test runner. Start with
// `loadCluster`.

import './jest-types.ts'

export { type ClusterUnderTest, type LoadOptions, loadCluster } from './load-cluster.ts'
export { type Assertions, assertThat, matchers } from './assertions.ts'
