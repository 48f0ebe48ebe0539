package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"valkey/testenv"
)

// This file has the benchmarks ("shapes") that measure peak resident memory while clients make a full cache use much
// memory besides that of its keys.

// cacheArguments configures a cache that evicts only keys with a TTL, which are those that cacheKeys writes.
const cacheArguments = "--maxmemory 128mb --maxmemory-policy volatile-lru"

// peak returns a benchmark that fills the cache, runs work, fills the cache again, and reports the peak resident
// memory.
func peak(work func(*shape) error) func(*shape) error {
	return func(x *shape) error {
		const keys = 135_000
		if err := errors.Join(x.cacheKeys("before", keys), work(x), x.cacheKeys("after", keys)); err != nil {
			return err
		}
		resident, err := testenv.PeakResidentBytes(x.server.PID())
		x.add("peak resident MiB", float64(resident>>20))
		return err
	}
}

// cacheKeys writes n values of 1,000 bytes.
func (x *shape) cacheKeys(prefix string, n int) error {
	const depth = 200
	value := strings.Repeat("x", 1000)
	for from := 0; from < n; from += depth {
		var requests []byte
		for i := from; i < from+depth; i++ {
			requests = appendWords(requests, []string{"SET", prefix + strconv.Itoa(i), value, "EX", "3600"})
		}
		if err := ask(x.client, requests, depth); err != nil {
			return err
		}
	}
	return nil
}

func (x *shape) largeTransaction() error {
	_, errMulti := x.call("MULTI")
	errQueue := x.cacheKeys("queued", 80_000)
	_, errExec := x.client.Call("EXEC")
	return errors.Join(errMulti, errQueue, errExec)
}

// blockedClients blocks many clients on ten keys each, until they time out.
func (x *shape) blockedClients() error {
	const clients, keys = 9000, 10
	return withClients(clients, x.dial, func(all []*testenv.Client) error {
		for i, c := range all {
			words := []string{"BLPOP"}
			for key := range keys {
				words = append(words, fmt.Sprintf("queue:%d:%d", i, key))
			}
			if err := c.Send(appendWords(nil, append(words, "3"))); err != nil {
				return err
			}
		}
		for _, c := range all {
			if _, err := c.Read(); err != nil {
				return err
			}
		}
		return nil
	})
}

// stalledReaders makes clients read only the first byte of a large value, which is then overwritten.
func (x *shape) stalledReaders() error {
	const clients, valueBytes = 10, 8 * million
	return withClients(clients, x.dial, func(all []*testenv.Client) error {
		for _, c := range all {
			_, errSet := x.call("SET", "large", strings.Repeat("x", valueBytes))
			errGet := c.Send(appendWords(nil, []string{"GET", "large"}))
			_, errRead := io.CopyN(io.Discard, c.Conn(), 1)
			if err := errors.Join(errSet, errGet, errRead); err != nil {
				return err
			}
		}
		return x.cacheKeys("meanwhile", 50_000)
	})
}

// hashBursts makes all clients request a hash of 1.2 MB at once, ten times.
func (x *shape) hashBursts() error {
	const clients, fields, bursts = 50, 10_000, 10
	value := strings.Repeat("x", 100)
	var writes []byte
	for i := range fields {
		writes = appendWords(writes, []string{"HSET", "hash", strconv.Itoa(million + i), value})
	}
	if err := ask(x.client, writes, fields); err != nil {
		return err
	}
	replyBytes := len(appendWords(nil, slices.Repeat([]string{strconv.Itoa(million), value}, fields)))
	return withClients(clients, x.dial, func(all []*testenv.Client) (err error) {
		for range bursts {
			for _, c := range all {
				err = errors.Join(err, c.Send(appendWords(nil, []string{"HGETALL", "hash"})))
			}
			for _, c := range all {
				_, errRead := io.CopyN(io.Discard, c.Conn(), int64(replyBytes))
				err = errors.Join(err, errRead)
			}
		}
		return err
	})
}
