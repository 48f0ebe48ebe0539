package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/testenv"
)

// This file has the benchmarks ("shapes") that measure memory use, and which keys a full cache keeps.

func (x *shape) usedMemory() (bytes int, err error) {
	info, err := x.call("INFO", "memory")
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(info, "used_memory:")
	_, err = fmt.Sscan(rest, &bytes)
	return bytes, err
}

// collections measures the memory per element of collections of each size from 25 to 500, built one element at a time.
// In a command, # stands for the element's number.
func (x *shape) collections() error {
	const least, most = 25, 500
	for _, kind := range []struct{ name, command string }{
		{"hashes", "HSET field:# value:#"}, {"hashes of numbers", "HSET # #"}, {"sets", "SADD member:#"},
		{"sorted sets", "ZADD # member:#"},
	} {
		before, err := x.usedMemory()
		elements := 0
		for size := least; size <= most && err == nil; size++ {
			var requests []byte
			for i := range size {
				words := strings.Fields(strings.ReplaceAll(kind.command, "#", strconv.Itoa(million+i)))
				requests = appendWords(requests, append([]string{words[0], kind.name + strconv.Itoa(size)}, words[1:]...))
			}
			elements += size
			err = ask(x.client, requests, size)
		}
		after, errAfter := x.usedMemory()
		if err := errors.Join(err, errAfter); err != nil {
			return err
		}
		x.add(kind.name+" of 25 to 500: bytes an element", float64(after-before)/float64(elements))
	}
	return nil
}

// driftingCache writes 200 MB of new keys in each of five sizes.
func (x *shape) driftingCache() error {
	const keyBytes = 60 // About the memory that a key needs in addition to its value.
	writes := func(size int) int { return 200 * million / (size + keyBytes) }
	return x.drift(1000*million, []int{100, 400, 1500, 6000, 200}, writes)
}

// driftingValues overwrites most of a fixed set of keys with values of each of six sizes in turn.
func (x *shape) driftingValues() error {
	return x.drift(300_000, []int{100, 250, 500, 900, 400, 150}, func(int) int { return 400_000 })
}

// drift writes uniformly random keys, with values of each size in turn, and reports CPU time and peak memory. writes
// returns the number of writes for a size.
func (x *shape) drift(keys int, sizes []int, writes func(size int) int) error {
	total := 0
	for _, size := range sizes {
		total += writes(size)
	}
	r := rand.New(rand.NewPCG(seed, 0))
	err := x.cpu("SET", total, func() error {
		for _, size := range sizes {
			l := load{addr: x.server.Addr, command: set(size), clients: 10, pipeline: 32, keys: keys}
			more := func(_ time.Duration, sent int) bool { return sent < writes(size) }
			if _, err := l.drive(more, func() int { return r.IntN(keys) }); err != nil {
				return err
			}
		}
		return nil
	})
	resident, errResident := testenv.PeakResidentBytes(x.server.PID())
	x.add("peak resident MiB", float64(resident>>20))
	return errors.Join(err, errResident)
}

// newWorkingSet fills a cache, and then measures the miss rate on a new set of keys that needs four fifths of it. A
// miss writes its key.
func (x *shape) newWorkingSet() error {
	const held, wanted, passes, valueBytes = 30_000, 24_000, 4, 300
	if err := fill(x.server.Addr, held, valueBytes); err != nil {
		return err
	}
	<-time.After(time.Second)
	used, err := x.usedMemory()
	if err != nil {
		return err
	}
	if _, err := x.call("CONFIG", "SET", "maxmemory", strconv.Itoa(used)); err != nil {
		return err
	}
	value, r := strings.Repeat("x", valueBytes), rand.New(rand.NewPCG(seed, 0))
	misses := 0
	for range passes {
		second := time.After(time.Second) // Each pass lasts at least a second, the resolution of the LRU clock.
		for keys := range slices.Chunk(r.Perm(wanted), 20) {
			missed, err := x.readThrough(keys, value)
			if err != nil {
				return err
			}
			misses += missed
		}
		<-second
	}
	x.add("new working set: % misses after the first pass", 100*float64(misses-wanted)/((passes-1)*wanted))
	return nil
}

// readThrough reads the keys, writes those that are missing, and returns how many were.
func (x *shape) readThrough(keys []int, value string) (missed int, err error) {
	var requests []byte
	for _, key := range keys {
		requests = appendWords(requests, []string{"SET", fmt.Sprintf("new:%0*d", keyDigits, key), value, "NX", "GET"})
	}
	if err := x.client.Send(requests); err != nil {
		return 0, err
	}
	for range keys {
		switch reply, err := x.client.Read(); {
		case err != nil:
			return 0, err
		case reply == testenv.Null("$-1"):
			missed++
		case reply != value:
			return 0, fmt.Errorf("SET answers %v", reply)
		}
	}
	return missed, nil
}

// idleSecure measures the server's memory per idle TLS client, some time after each has sent and received 50 KB.
func (x *shape) idleSecure() error {
	const clients = 2000
	dial, err := x.listenSecurely()
	if err != nil {
		return err
	}
	before, err := residentAfter(x.server, 0)
	if err != nil {
		return err
	}
	request := appendWords(nil, []string{"ECHO", strings.Repeat("x", 50_000)})
	return withClients(clients, dial, func(all []*testenv.Client) error {
		for _, c := range all {
			if err := ask(c, request, 1); err != nil {
				return err
			}
		}
		after, err := residentAfter(x.server, 10*time.Second)
		x.add("after 50 KB each way: resident KiB each", (after-before)/clients/1024)
		return err
	})
}

// listenSecurely gives the server a TLS port, and returns a function that connects to it.
func (x *shape) listenSecurely() (dial func() (*testenv.Client, error), err error) {
	a, err := testenv.NewAuthority(x.server.Dir)
	if err != nil {
		return nil, err
	}
	_, errIssue := a.Issue("server", testenv.Identity{})
	port, errPort := testenv.FreePort()
	root, errRoot := os.ReadFile(a.CAFile())
	if err := errors.Join(errIssue, errPort, errRoot); err != nil {
		return nil, err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	config.RootCAs.AppendCertsFromPEM(root)
	_, err = x.call("CONFIG", "SET", "tls-cert-file", a.CertFile("server"), "tls-key-file", a.KeyFile("server"),
		"tls-auth-clients", "no", "tls-port", port)
	return func() (*testenv.Client, error) { return testenv.DialTLS("127.0.0.1:"+port, config) }, err
}
