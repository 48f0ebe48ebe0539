package main

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"valkey/testenv"
)

// linkTime is how long a server gets to build its graph.
const linkTime = 10 * time.Minute

// measureVectorMemory stores the vectors in hashes on a server with an HNSW index, and measures how much its resident
// memory has grown once the graph is built.
func measureVectorMemory(o options, s *side, d *vectorData) error {
	return withServer(o, s.path, func(srv *testenv.Server) error {
		c, err := testenv.Dial(srv.Addr)
		if err != nil {
			return err
		}
		defer c.Close()
		before, err := testenv.ResidentBytes(srv.PID())
		call := func(args ...any) {
			if err != nil {
				return
			}
			var reply any
			if reply, err = c.Call(args...); err == nil {
				err, _ = reply.(error)
			}
		}
		call("FT.CREATE", "index", "SCHEMA", "v", "VECTOR", "HNSW", 6,
			"TYPE", "FLOAT32", "DIM", d.dim, "DISTANCE_METRIC", "L2")
		for doc := 0; doc < d.count && err == nil; doc++ {
			call("HSET", "doc:"+strconv.Itoa(doc), "v", d.blob(doc))
		}
		if err != nil {
			return err
		}
		err1 := awaitIdle(srv)
		after, err2 := testenv.ResidentBytes(srv.PID())
		s.add(d.name()+"server's resident bytes / raw", float64(after-before)/float64(4*d.count*d.dim))
		return errors.Join(err1, err2)
	}, "--loadmodule", "search")
}

// awaitIdle returns when a server has used next to no CPU time for settleTime.
func awaitIdle(srv *testenv.Server) error {
	var last time.Duration
	for range linkTime / settleTime {
		<-time.After(settleTime)
		now, err := testenv.CPUTime(srv.PID())
		if err != nil || now-last < settleTime/100 {
			return err
		}
		last = now
	}
	return fmt.Errorf("the server is still busy after %v", linkTime)
}
