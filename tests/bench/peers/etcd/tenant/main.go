// The program that tests/bench/tenant.h describes, with etcd's own client. NAME is a key prefix, and a session is a
// lease. VERTX_CLUSTER_CLIENT_TLS names a directory of certificates.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	random "math/rand/v2"
	"os"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
)

const (
	sessionSeconds     = 10
	timeout            = 5 * time.Second
	pipeline           = 256
	mixedPipeline      = 4
	putsPerTransaction = 100
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func now() int64 {
	var t unix.Timespec
	must(0, unix.ClockGettime(unix.CLOCK_MONOTONIC, &t))
	return t.Nano()
}

func open(endpoints string, session int) (*etcd.Client, etcd.LeaseID) {
	// The keepalive settings are those of etcdctl. Without any, the client never leaves an unreachable member.
	config := etcd.Config{Endpoints: strings.Split(endpoints, ","), Logger: zap.NewNop(),
		DialKeepAliveTime: 2 * time.Second, DialKeepAliveTimeout: 6 * time.Second}
	if dir := os.Getenv("VERTX_CLUSTER_CLIENT_TLS"); dir != "" {
		config.TLS = must(transport.TLSInfo{CertFile: dir + "/tls.crt", KeyFile: dir + "/tls.key",
			TrustedCAFile: dir + "/ca.crt"}.ClientConfig())
		config.DialOptions = []grpc.DialOption{grpc.WithAuthority("node.vxc.internal")}
	}
	client := must(etcd.New(config))
	lease := must(client.Grant(context.Background(), sessionSeconds))
	renewals := must(client.KeepAlive(context.Background(), lease.ID))
	go func() {
		for alive := true; alive; {
			select {
			case _, alive = <-renewals:
			case <-time.After(sessionSeconds * time.Second * 9 / 10):
				alive = false
			}
		}
		fmt.Println("doubt", session, now())
	}()
	return client, lease.ID
}

type tenant struct {
	client      *etcd.Client
	name, value string
	keys        int
	isRandom    bool
}

func (t tenant) key(number int) string {
	if t.isRandom {
		number = random.Int()
	}
	return fmt.Sprintf("%s/%016x", t.name, uint64(number%t.keys)*0x9e3779b97f4a7c15)
}

func (t tenant) put(number int) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if _, err := t.client.Put(ctx, t.key(number), t.value); err == nil {
		fmt.Println("ok", number, now())
	}
}

func (t tenant) replace(number int) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	reply, err := t.client.Put(ctx, t.key(number), t.value, etcd.WithPrevKV())
	if err == nil && (reply.PrevKv != nil || number < t.keys) {
		fmt.Println("ok", number, now())
	}
}

func (t tenant) get(number int) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if reply, err := t.client.Get(ctx, t.key(number)); err == nil && reply.Count == 1 {
		fmt.Println("ok", number, now())
	}
}

func (t tenant) mixed(number int) {
	if number%10 < 7 {
		t.get(number)
	} else {
		t.put(number)
	}
}

func atRate(rate int, request func(int)) {
	for i, begun := 0, time.Now(); ; i++ {
		time.Sleep(time.Until(begun.Add(time.Duration(i) * time.Second / time.Duration(rate))))
		go request(i)
	}
}

func inFlight(count int, request func(int)) {
	for i, slots := 0, make(chan bool, count); ; i++ {
		slots <- true
		go func() {
			request(i)
			<-slots
		}()
	}
}

func (t tenant) fill(options ...etcd.OpOption) {
	for first := 0; first < t.keys; first += putsPerTransaction {
		var puts []etcd.Op
		for i := first; i < min(first+putsPerTransaction, t.keys); i++ {
			puts = append(puts, etcd.OpPut(t.key(i), t.value, options...))
		}
		must(t.client.Txn(context.Background()).Then(puts...).Commit())
		for i := range puts {
			fmt.Println("ok", first+i, now())
		}
	}
}

func main() {
	if len(os.Args) != 9 {
		log.Fatal("usage: tenant ENDPOINTS NAME MODE SESSIONS RATE SIZE KEYS TTL_SECONDS")
	}
	number := func(i int) int { return must(strconv.Atoi(os.Args[i])) }
	value := make([]byte, number(6))
	must(rand.Read(value))
	mode := os.Args[3]
	client, lease := open(os.Args[1], 0)
	t := tenant{client, os.Args[2], string(value), number(7), mode == "get" || mode == "update" || mode == "mixed"}
	for session := 1; session < number(4); session++ {
		open(os.Args[1], session)
	}
	if mode == "hold" {
		session := must(concurrency.NewSession(client, concurrency.WithLease(lease)))
		must(0, concurrency.NewMutex(session, t.name+"-lock").Lock(context.Background()))
	}
	fmt.Println("ready", now())
	switch mode {
	case "put", "hold", "update":
		atRate(number(5), t.put)
	case "replace":
		atRate(number(5), t.replace)
	case "get":
		atRate(number(5), t.get)
	case "saturate":
		inFlight(pipeline, t.put)
	case "mixed":
		inFlight(mixedPipeline, t.mixed)
	case "fill":
		t.fill()
	case "expire": // All keys share one lease, which is how etcd expires keys together.
		t.fill(etcd.WithLease(must(client.Grant(context.Background(), int64(number(8)))).ID))
	case "watch":
		for range t.client.Watch(context.Background(), t.name+"/", etcd.WithPrefix()) {
		}
	}
	select {}
}
