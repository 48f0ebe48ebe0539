package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"valkey/testenv/ha"
)

const (
	// strictKeysMax limits the keys, so that the three servers fill quickly. The cost of strict mode does not depend on
	// the keyspace.
	strictKeysMax = 100_000
	// besideWriters is how many clients write while the others read.
	besideWriters = 10
	fleetMax      = time.Minute
)

// fleetRates are the requests per second of a primary with two replicas.
type fleetRates struct {
	// set1 and set16 are the SET rates at pipeline depths 1 and 16.
	set1, set16 float64
	// get is the GET rate while other clients write other keys.
	get float64
}

// measureStrict compares strict mode with our asynchronous mode, and with Valkey's nearest substitute: WAIT for both
// replicas after each SET. Its rows contain the comparison themselves, so it runs only when s is our server.
func measureStrict(o options, s *side, rep int) error {
	if s.path != filepath.Join(o.ours, "valkey-server") {
		return nil
	}
	o.keys = min(o.keys, strictKeysMax)
	rates := map[bool]fleetRates{}
	for i := range 2 {
		strict := (i+rep)%2 == 1
		err := withFleet(o, o.ours, strict, func(addr string) (err error) {
			rates[strict], err = measureFleet(o, addr)
			return err
		})
		if err != nil {
			return err
		}
	}
	strict, async := rates[true], rates[false]
	s.add("strict SET, pipeline 1: requests/s", strict.set1)
	s.add("strict SET, pipeline 16: requests/s", strict.set16)
	s.add("SET, pipeline 1: strict / async", strict.set1/async.set1)
	s.add("SET, pipeline 16: strict / async", strict.set16/async.set16)
	s.add("GET beside writers: strict / async", strict.get/async.get)
	if o.theirs == "" {
		return nil
	}
	return withFleet(o, o.theirs, false, func(addr string) error {
		l := load{addr: addr, command: set(o.valueBytes), clients: o.clients, pipeline: 16, keys: o.keys, wait: 2}
		waiting, err := l.rate(o)
		s.add("SET, pipeline 16: strict / Valkey with WAIT 2", strict.set16/waiting)
		return err
	})
}

func measureFleet(o options, addr string) (r fleetRates, err error) {
	writers := load{addr: addr, command: set(o.valueBytes), clients: o.clients, pipeline: 1, keys: o.keys}
	if r.set1, err = writers.rate(o); err != nil {
		return r, err
	}
	writers.pipeline = 16
	if r.set16, err = writers.rate(o); err != nil {
		return r, err
	}
	writers.clients = besideWriters
	writers.pipeline = 1
	writers.firstKey = o.keys
	written := make(chan error, 1)
	go func() { // The goroutine ends with the writers' run, and is awaited below.
		_, err := writers.rate(o)
		written <- err
	}()
	readers := load{addr: addr, command: get(o.valueBytes), clients: o.clients, pipeline: 1, keys: o.keys}
	r.get, err = readers.rate(o)
	return r, errors.Join(err, <-written)
}

// rate runs the load, and returns its requests per second.
func (l *load) rate(o options) (float64, error) {
	res, err := l.run(time.Duration(o.seconds * float64(time.Second)))
	if err != nil {
		return 0, fmt.Errorf("%s at pipeline %d: %w", l.command.words[0], l.pipeline, err)
	}
	return float64(res.requests) / res.took.Seconds(), nil
}

// withFleet starts a primary, two replicas and their sentinels, fills the primary, and calls f with its address.
func withFleet(o options, bin string, strict bool, f func(addr string) error) error {
	dir, err := os.MkdirTemp("", "valkey-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // what stays in a temporary folder does not matter to a measurement
	fleet, err := ha.Create(dir, ha.Options{Servers: bin, Sentinels: bin, DownAfter: fleetMax, Strict: strict,
		Lines: directives(o.server)})
	if err != nil {
		return err
	}
	defer fleet.Kill(syscall.SIGKILL, fleet.All()...) //nolint:errcheck // they are our own children
	if err := fleet.Start(fleet.All()...); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), fleetMax)
	defer cancel()
	primary, err := fleet.AwaitHealthy(ctx)
	if err != nil {
		return err
	}
	if err := fill(primary.Addr, o.keys, o.valueBytes); err != nil {
		return err
	}
	return f(primary.Addr)
}

// directives turns a server's command-line arguments into lines of a config file.
func directives(arguments string) string {
	return strings.ReplaceAll(" "+arguments, " --", "\n") + "\n"
}
