// Rule tests from manifest files, under any test runner.

import './jest-types.ts'

export { type ClusterUnderTest, type LoadOptions, loadCluster } from './load-cluster.ts'
export { type Assertions, assertThat, matchers } from './assertions.ts'
