// A service registry on etcd's Go client: many instances that renew their leases, and new ones that never do.
// It prints "ready" once all are registered. When its input ends, it prints what it has seen as JSON.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	ttlSeconds   = 20
	newPerSecond = 50
	timeout      = 5 * time.Second
	workers      = 20
)

var failed, lost, slowest atomic.Int64

// timed runs one request, and records its duration and failure.
func timed(request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	began := time.Now()
	err := request(ctx)
	if err != nil {
		failed.Add(1)
	}
	took := time.Since(began).Milliseconds()
	for known := slowest.Load(); took > known && !slowest.CompareAndSwap(known, took); {
		known = slowest.Load()
	}
	return err
}

func register(client *clientv3.Client, prefix string) (id clientv3.LeaseID, err error) {
	err = timed(func(ctx context.Context) error {
		lease, err := client.Grant(ctx, ttlSeconds)
		if err != nil {
			return err
		}
		id = lease.ID
		_, err = client.Put(ctx, fmt.Sprint(prefix, id), "10.0.0.1:8080", clientv3.WithLease(id))
		return err
	})
	return id, err
}

func registerAndRenew(client *clientv3.Client) {
	id, err := register(client, "renewed/")
	if err != nil {
		log.Fatal(err)
	}
	renewals, err := client.KeepAlive(context.Background(), id)
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for range renewals {
		}
		lost.Add(1)
	}()
}

func main() {
	endpoint := flag.String("endpoint", "", "the client URL of a member")
	leases := flag.Int("leases", 0, "how many leases to renew")
	flag.Parse()
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   []string{*endpoint},
		DialTimeout: ttlSeconds * time.Second,
		Username:    "root",
		Password:    os.Getenv("PASSWORD"),
		Logger:      zap.NewNop(),
	})
	if err != nil {
		log.Fatal(err)
	}
	var group sync.WaitGroup
	for range workers {
		group.Add(1)
		go func() {
			defer group.Done()
			for range *leases / workers {
				registerAndRenew(client)
			}
		}()
	}
	group.Wait()
	slowest.Store(0)
	fmt.Println("ready")
	go func() {
		for range time.Tick(time.Second / newPerSecond) {
			go register(client, "expiring/")
		}
	}()
	io.Copy(io.Discard, os.Stdin)
	fmt.Printf("{\"lost\":%d,\"failed\":%d,\"slowest\":%d}\n", lost.Load(), failed.Load(), slowest.Load())
}
