// Runs cert-manager's controllers, whose own main package is not a published module. With the arguments of a solver
// Pod, it runs cert-manager's HTTP-01 server instead.
package main

import (
	"context"
	"flag"
	"log"
	"time"

	"github.com/cert-manager/cert-manager/pkg/controller"
	_ "github.com/cert-manager/cert-manager/pkg/controller/acmechallenges"
	_ "github.com/cert-manager/cert-manager/pkg/controller/acmeorders"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificate-shim/gateways"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificate-shim/ingresses"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/acme"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/approver"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/issuing"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/keymanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/readiness"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/requestmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/trigger"
	_ "github.com/cert-manager/cert-manager/pkg/controller/clusterissuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/acme"
	"github.com/cert-manager/cert-manager/pkg/issuer/acme/http/solver"
	"github.com/cert-manager/cert-manager/pkg/logs"
)

const workersPerController = 20

func main() {
	var server solver.HTTP01Solver
	flag.IntVar(&server.ListenPort, "listen-port", 0, "port of the HTTP-01 server")
	flag.StringVar(&server.Domain, "domain", "", "name of the challenge")
	flag.StringVar(&server.Token, "token", "", "token of the challenge")
	flag.StringVar(&server.Key, "key", "", "response to the challenge")
	kubeconfig := flag.String("kubeconfig", "", "kubeconfig of the controllers")
	flag.Parse()
	if server.ListenPort != 0 {
		log.Fatal(server.Listen(context.Background(), logs.Log))
	}
	log.Fatal(runControllers(*kubeconfig))
}

// runControllers returns when the first controller stops.
func runControllers(kubeconfig string) error {
	ctx := logs.NewContext(context.Background(), logs.Log)
	factory, err := controller.NewContextFactory(ctx, contextOptions(kubeconfig))
	if err != nil {
		return err
	}
	stopped := make(chan error)
	for _, construct := range controller.Known() {
		instance, err := construct(factory)
		if err != nil {
			return err
		}
		go func() { stopped <- instance.Run(workersPerController, ctx) }()
	}
	shared, err := factory.Build()
	if err != nil {
		return err
	}
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	shared.HTTP01ResourceMetadataInformersFactory.Start(ctx.Done())
	shared.GWShared.Start(ctx.Done())
	return <-stopped
}

func contextOptions(kubeconfig string) controller.ContextOptions {
	var options controller.ContextOptions
	options.Kubeconfig = kubeconfig
	options.KubernetesAPIQPS = -1
	options.ClusterResourceNamespace = "default"
	options.DefaultIssuerKind = "Issuer"
	options.DefaultIssuerGroup = "cert-manager.io"
	options.HTTP01SolverImage = "solver"
	// This is also the pause after a failed HTTP-01 self check.
	options.DNS01CheckRetryPeriod = time.Second
	options.MaxConcurrentChallenges = 60
	options.CertificateRequestMinimumBackoffDuration = time.Hour
	options.CertificateRequestMaximumBackoffDuration = time.Hour
	// Edit-in-place depends on an annotation that is copied from the Certificate.
	options.CopiedAnnotationPrefixes = []string{"*"}
	options.EnableGatewayAPI = true
	return options
}
