// A long-running service that holds a lease, writes a key and watches it, and follows changes to its client Secret.
// Needs go.etcd.io/etcd/client/v3.
package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"
)

var (
	prefix      = cmp.Or(os.Getenv("PREFIX"), "/orders/")
	workarounds = os.Getenv("WORKAROUNDS") != "off"

	client       atomic.Pointer[clientv3.Client]
	failedWrites atomic.Int64 // consecutive
	watchStream  atomic.Int64
)

func main() {
	pause, err := time.ParseDuration(cmp.Or(os.Getenv("PAUSE_MS"), "200") + "ms")
	must(err)
	go followSecret()
	for client.Load() == nil {
		time.Sleep(100 * time.Millisecond)
	}

	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	lease, err := client.Load().Grant(ctx, 30)
	must(err)
	go keepAlive(lease.ID)
	alive, err := client.Load().Put(ctx, prefix+"alive", "yes", clientv3.WithLease(lease.ID))
	must(err)
	fmt.Println("lease", lease.ID)

	go watchFrom(alive.Header.Revision + 1)
	for n := 1; ; n++ {
		for !write(n) {
			failedWrites.Add(1)
		}
		failedWrites.Store(0)
		fmt.Println("wrote", n)
		if n%25 == 0 {
			go watchOnce()
		}
		time.Sleep(pause)
	}
}

// followSecret replaces the client when the Secret changes. Closing the old client ends its keep-alive and its watches,
// and their loops continue on the new client.
func followSecret() {
	var current map[string]string
	for ; ; time.Sleep(time.Second) {
		secret, err := readSecret()
		// Workaround: after a restore from backup, every request with an old simple token fails with "context deadline
		// exceeded", so the library never logs in again. This also helps when a busy member needs longer for a login
		// than the timeout of the write that triggered it.
		stuck := workarounds && failedWrites.Load() >= 3
		if failed(err) || (maps.Equal(secret, current) && !stuck) {
			continue
		}
		etcd, err := connect(secret)
		if failed(err) {
			continue
		}
		fmt.Println("login", secret["username"])
		current = secret
		failedWrites.Store(0)
		if old := client.Swap(etcd); old != nil {
			old.Close()
		}
	}
}

func readSecret() (map[string]string, error) {
	// Resolve the kubelet's symlink once, so that all files come from the same version of the Secret.
	file, err := filepath.EvalSymlinks(filepath.Join(cmp.Or(os.Getenv("ETCD_SECRET"), "/etcd"), "username"))
	if err != nil {
		return nil, err
	}
	secret := map[string]string{}
	for _, name := range []string{"password", "username", "endpoints", "ca.crt", "tls.crt", "tls.key"} {
		text, err := os.ReadFile(filepath.Join(filepath.Dir(file), name))
		if err != nil && !(name == "password" && os.IsNotExist(err)) {
			return nil, err
		}
		secret[name] = string(text)
	}
	return secret, nil
}

func connect(secret map[string]string) (*clientv3.Client, error) {
	certificate, err := tls.X509KeyPair([]byte(secret["tls.crt"]), []byte(secret["tls.key"]))
	if err != nil {
		return nil, err
	}
	cas := x509.NewCertPool()
	cas.AppendCertsFromPEM([]byte(secret["ca.crt"]))
	etcd, err := clientv3.New(clientv3.Config{
		Endpoints:   strings.Split(secret["endpoints"], ","),
		Username:    secret["username"],
		Password:    secret["password"], // without a password, the certificate is the login
		TLS:         &tls.Config{RootCAs: cas, Certificates: []tls.Certificate{certificate}},
		DialTimeout: 10 * time.Second,
		// Pings are off by default. They must detect a silent member within 20 s, because the lease is renewed only
		// when two thirds of its TTL are left.
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: 3 * time.Second,
	})
	if err != nil {
		return nil, err
	}
	// Without a password, New does not contact etcd. Verify the client before it replaces one that works.
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if _, err := etcd.Get(ctx, prefix+"alive"); err != nil {
		etcd.Close()
		return nil, err
	}
	return etcd, nil
}

func keepAlive(lease clientv3.LeaseID) {
	for {
		renewals, err := client.Load().KeepAlive(context.Background(), lease)
		if !failed(err) {
			for range renewals {
			}
		}
		// The channel also closes with its client, and when etcd is unreachable for a whole TTL. The lease can survive
		// both, so ask etcd. An application that holds a lock must stop its work until this call succeeds.
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		_, err = client.Load().KeepAliveOnce(ctx, lease)
		cancel()
		if errors.Is(err, rpctypes.ErrLeaseNotFound) {
			fmt.Println("lost", err)
			os.Exit(1)
		}
		failed(err)
	}
}

// write gives up quickly on a silent member. The library sends the next request to another member.
func write(n int) bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, err := client.Load().Put(ctx, prefix+"latest", strconv.Itoa(n))
	return !failed(err)
}

func watchFrom(next int64) {
	for {
		watch(context.Background(), next, func(response clientv3.WatchResponse) bool {
			for _, event := range response.Events {
				fmt.Println("saw", string(event.Kv.Value))
				next = event.Kv.ModRevision + 1
			}
			// Compacted events are gone. An application that caches keys must read them again here.
			next = max(next, response.CompactRevision)
			return true
		})
	}
}

func watchOnce() {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	for seen := false; !seen && !failed(ctx.Err()); {
		watch(ctx, 0, func(response clientv3.WatchResponse) bool {
			if seen = len(response.Events) > 0; seen {
				fmt.Println("watched")
			}
			return !seen
		})
	}
}

// watch returns when handle returns false, or when the library cannot resume the watch.
func watch(ctx context.Context, revision int64, handle func(clientv3.WatchResponse) bool) {
	// A member that is cut off from the leader must end the watch, not keep it open without events.
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	if workarounds {
		// Workaround: watches share a gRPC stream, which keeps the token that it was opened with. Later, etcd cancels
		// every new watch on it with "etcdserver: invalid auth token" or "etcdserver: revision of auth store is old".
		// Different metadata selects a different stream, and the library logs in when it opens one.
		ctx = metadata.AppendToOutgoingContext(ctx, "watch-stream", fmt.Sprint(watchStream.Load()))
	}
	for response := range client.Load().Watch(ctx, prefix+"latest", clientv3.WithRev(revision)) {
		if failed(response.Err()) {
			watchStream.Add(1)
		}
		if !handle(response) {
			return
		}
	}
}

// failed logs an error, and pauses so that the caller's retry does not spin.
func failed(err error) bool {
	if err != nil {
		fmt.Println("error", err)
		time.Sleep(100 * time.Millisecond)
	}
	return err != nil
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
