// Writes a key and reads it back. Expects the client Secret mounted at /etcd.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func secret(name string) string {
	text, err := os.ReadFile("/etcd/" + name)
	if err != nil {
		log.Fatal(err)
	}
	return string(text)
}

func main() {
	cas := x509.NewCertPool()
	cas.AppendCertsFromPEM([]byte(secret("ca.crt")))
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   strings.Split(secret("endpoints"), ","),
		Username:    secret("username"),
		Password:    secret("password"),
		TLS:         &tls.Config{RootCAs: cas},
		DialTimeout: 5 * time.Second,
	})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if _, err := client.Put(ctx, "/orders/go", "paid"); err != nil {
		log.Fatal(err)
	}
	found, err := client.Get(ctx, "/orders/go")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(string(found.Kvs[0].Value))
}
