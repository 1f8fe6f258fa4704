// Rule tests from manifest files, under any test runner.

export { type Assertions, assertThat, matchers } from './assertions.ts'
export { type ClusterUnderTest, type LoadOptions, loadCluster } from './load-cluster.ts'
