package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"valkey/testenv"
)

const (
	searchVectors, searchDim = 20_000, 128

	hashWrite = "HSET doc:# n # t #,common"
)

// measureSearch measures how an index backfill slows another client, the memory of an index, and the CPU time of
// indexed writes and of queries. Only our server has the module.
func measureSearch(o options, s *side) error {
	if s.name != "ours" {
		return nil
	}
	return withServer(o, s.path, func(srv *testenv.Server) error {
		err := errors.Join(fill(srv.Addr, some, o.valueBytes), send(srv, times{hashWrite, 0, million}), fillVectors(srv))
		if err != nil {
			return err
		}
		before, err1 := testenv.ResidentBytes(srv.PID())
		err2 := measureBackfill(o, s, srv, "1 M hashes", "hashes PREFIX 1 doc: SCHEMA n NUMERIC t TAG")
		after, err3 := testenv.ResidentBytes(srv.PID())
		if err := errors.Join(err1, err2, err3); err != nil {
			return err
		}
		s.add("index of a number, a unique and a common tag: resident bytes/key", float64(after-before)/million)
		for _, t := range []times{
			{"HSET doc:# n # t #,other", 0, some}, {"HSET unindexed:# n # t #,other", 0, some},
			{"FT.SEARCH hashes @t:{#}", 0, some / 10}, {"FT.SEARCH hashes @n:[#,inf] LIMIT 0 0", 0, 100},
		} {
			cpu, err := t.cost(srv, commandPipeline)
			if err != nil {
				return err
			}
			s.add(t.name()+": CPU µs/op", cpu)
		}
		return measureBackfill(o, s, srv, "an HNSW graph", fmt.Sprintf(
			"vectors PREFIX 1 vector: SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM %d DISTANCE_METRIC L2", searchDim))
	}, "--loadmodule", "search")
}

func fillVectors(srv *testenv.Server) error {
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return err
	}
	defer c.Close()
	rng, v := rand.New(rand.NewPCG(seed, 0)), make([]float32, searchDim)
	for i := 0; i < searchVectors && err == nil; i++ {
		for j := range v {
			v[j] = rng.Float32()
		}
		blob, _ := binary.Append(nil, binary.LittleEndian, v) // This cannot fail, as floats have a fixed size.
		_, err = c.Call("HSET", fmt.Sprint("vector:", i), "v", blob)
	}
	return err
}

// measureBackfill compares the latency of one client's GETs before an index is created, and while it is being built.
func measureBackfill(o options, s *side, srv *testenv.Server, name, definition string) error {
	l := load{addr: srv.Addr, command: get(o.valueBytes), clients: 1, pipeline: 1, keys: some}
	quiet, err := l.run(time.Second)
	if err != nil {
		return err
	}
	var done atomic.Bool
	built := make(chan error, 1)
	go func() { // measureBackfill waits for it; it ends when the index is built
		defer done.Store(true)
		built <- buildIndex(srv, strings.Fields(definition))
	}()
	rng := rand.New(rand.NewPCG(seed, 1))
	busy, err := l.drive(func(time.Duration, int) bool { return !done.Load() }, func() int { return rng.IntN(l.keys) })
	if err := errors.Join(err, <-built); err != nil {
		return err
	}
	name = "backfill of " + name + ": "
	s.add(name+"seconds", busy.took.Seconds())
	s.add(name+"p99 of GET before, µs", micros(quiet.percentile(0.99)))
	s.add(name+"p99 of GET, during / before", float64(busy.percentile(0.99))/float64(quiet.percentile(0.99)))
	s.add(name+"slowest GET, ms", micros(slices.Max(busy.latency))/1e3)
	return nil
}

// buildIndex creates an index, and waits until it has every key and every vector is in its graph.
func buildIndex(srv *testenv.Server, definition []string) error {
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return err
	}
	defer c.Close()
	create := []any{"FT.CREATE"}
	for _, word := range definition {
		create = append(create, word)
	}
	if reply, err := c.Call(create...); reply != testenv.Simple("OK") {
		return errors.Join(err, fmt.Errorf("FT.CREATE replied %v", reply))
	}
	return awaitReply(c, func(info string) bool {
		return strings.Contains(info, "state ready") && strings.Contains(info, "queue_size 0 ")
	}, "FT.INFO", definition[0])
}
