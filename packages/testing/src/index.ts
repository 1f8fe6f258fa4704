// Rule tests from manifest files, under any test runner.

export { type ClusterUnderTest, type LoadOptions, loadCluster } from './load-cluster.ts'
export { type Assertions, assertThat, matchers } from './assertions.ts'
