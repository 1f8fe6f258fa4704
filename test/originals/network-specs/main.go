// Command network-specs runs the [sig-network] specs of Kubernetes' e2e suite without linking the rest of the suite.
// `npm run e2e -- --upstream` builds it and starts one process for each spec.
package main

import (
	"flag"
	"os"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	"k8s.io/kubernetes/test/e2e/framework"

	_ "k8s.io/kubernetes/test/e2e/common/network"
	_ "k8s.io/kubernetes/test/e2e/network"
)

// noTest stands in for the *testing.T that Ginkgo expects. The result of RunSpecs decides the exit status.
type noTest struct{}

func (noTest) Fail() {}

func main() {
	framework.RegisterCommonFlags(flag.CommandLine)
	framework.RegisterClusterFlags(flag.CommandLine)
	family := flag.String("ip-family", "ipv4", "the cluster's primary family: ipv4 or ipv6")
	flag.Parse()
	framework.AfterReadingAllFlags(&framework.TestContext)
	// The full suite detects this in its own set-up.
	framework.TestContext.IPFamily = *family

	gomega.RegisterFailHandler(framework.Fail)
	suite, reporter := framework.CreateGinkgoConfig()
	if !ginkgo.RunSpecs(noTest{}, "sig-network", suite, reporter) {
		os.Exit(1)
	}
}
