// Command leader-election is a candidate for a Lease, with client-go's default durations. It prints "leading" when its
// term begins, and "stopped" when the term ends. Arguments: a kubeconfig, the name of the Lease, and an identity.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

const renewDeadline = 10 * time.Second

func main() {
	config, err := clientcmd.BuildConfigFromFlags("", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	identity := resourcelock.ResourceLockConfig{Identity: os.Args[3]}
	lock, err := resourcelock.NewFromKubeconfig(resourcelock.LeasesResourceLock, "default", os.Args[2], identity, config, renewDeadline)
	if err != nil {
		log.Fatal(err)
	}
	leaderelection.RunOrDie(context.Background(), leaderelection.LeaderElectionConfig{
		Lock:          lock,
		LeaseDuration: 15 * time.Second,
		RenewDeadline: renewDeadline,
		RetryPeriod:   2 * time.Second,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(context.Context) { fmt.Println("leading") },
			OnStoppedLeading: func() { fmt.Println("stopped") },
		},
	})
}
