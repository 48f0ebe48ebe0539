package main

import (
	"errors"
	"os"
	"regexp"
	"strconv"
	"time"

	"valkey/testenv"
)

// slopes lists the report rows that measure resident bytes per element. Each runs the commands in its field first,
// which absorb the server's one-time allocations, and then those in second, which add the measured elements. If
// firstRow is set, the growth during the first commands is reported under that name.
var slopes = []struct {
	row, firstRow string
	first         []times
	second        times
	elements      int
}{
	{
		"list element", "a list of 1 M", []times{{"RPUSH l item#", 0, million}},
		times{"RPUSH l item#", 0, 4 * million}, 4 * million,
	},
	{"stream entry", "a stream of 1 M", []times{{xadd, 0, million}}, times{xadd, 0, 4 * million}, 4 * million},
	{
		"pending entry", "",
		[]times{{xadd, 0, 2 * million}, {"XGROUP CREATE x g 0", 0, 1}, {xreadgroup, 0, million / 10}},
		times{xreadgroup, 0, million / 10}, million,
	},
}

const (
	xadd       = "XADD x * a value001 b value002"
	xreadgroup = "XREADGROUP GROUP g c COUNT 10 STREAMS x >"

	// settleTime is how long a server gets to release its buffers, and compactTime how long to compact its data and
	// release the memory of deleted elements.
	settleTime  = 3 * time.Second
	compactTime = 15 * time.Second
)

func measureSlopes(o options, s *side) error {
	for _, slope := range slopes {
		if !o.match.MatchString(slope.row) {
			continue
		}
		err := withServer(o, s.path, func(srv *testenv.Server) error {
			start, err0 := residentAfter(srv, time.Second)
			before, err1 := residentAfter(srv, settleTime, slope.first...)
			after, err2 := residentAfter(srv, settleTime, slope.second)
			if slope.firstRow != "" {
				s.add("resident MB for "+slope.firstRow, (before-start)/million)
			}
			s.add("resident bytes per "+slope.row, (after-before)/float64(slope.elements))
			return errors.Join(err0, err1, err2)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// residentAfter sends the commands, sleeps for wait, and returns the server's resident bytes.
func residentAfter(srv *testenv.Server, wait time.Duration, commands ...times) (float64, error) {
	if err := send(srv, commands...); err != nil {
		return 0, err
	}
	<-time.After(wait)
	n, err := testenv.ResidentBytes(srv.PID())
	return float64(n), err
}

// measureCompaction pops half of a set, lets the server compact it, and compares resident with used memory. It does so
// twice and measures the second time, when the server already has its buffers and its reserve of free pages.
func measureCompaction(s *side, srv *testenv.Server) error {
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return err
	}
	defer c.Close()
	halve := func(key string) (float64, error) {
		return residentAfter(srv, compactTime, times{"SADD " + key + " element:#", 0, million},
			times{"SPOP " + key, 0, million / 2})
	}
	before, err1 := halve("first")
	after, err2 := halve("second")
	used, err3 := c.Call("MEMORY", "USAGE", "second")
	s.add("resident / used after compaction", (after-before)/testenv.Float(used))
	return errors.Join(err1, err2, err3)
}

// gcTrace matches a line of GODEBUG=gctrace=1: the two pauses, then the five parts of the CPU time, in milliseconds.
var gcTrace = regexp.MustCompile(`(\S+)\+\S+\+(\S+) ms clock, (\S+)\+(\S+)/(\S+)/(\S+)\+(\S+) ms cpu`)

// measureCollector measures Go's garbage collector. It fills a server with 50 M elements of all types, and then runs
// scripts to make garbage, as the data commands make none. It reports the collector's share of the whole run.
func measureCollector(o options, s *side) error {
	if err := os.Setenv("GODEBUG", "gctrace=1"); err != nil {
		return err
	}
	defer os.Unsetenv("GODEBUG") //nolint:errcheck // the name is valid
	return withServer(o, s.path, func(srv *testenv.Server) error {
		const n = 10 * million
		err1 := send(srv, times{"SADD s #", 0, n}, times{"HSET h # v", 0, n}, times{"ZADD z # #", 0, n},
			times{"RPUSH l #", 0, n}, times{xadd, 0, n}, times{"EVAL return{1,2,3} 0", 0, 2 * million})
		cpu, err2 := testenv.CPUTime(srv.PID())
		cycles := gcTrace.FindAllStringSubmatch(srv.Log(), -1)
		if len(cycles) == 0 {
			return errors.Join(err1, errors.New("the server's log shows no collection"))
		}
		var pauseMs, cpuMs float64
		for _, cycle := range cycles {
			for i, text := range cycle[1:] {
				ms, _ := strconv.ParseFloat(text, 64)
				if i < 2 {
					pauseMs = max(pauseMs, ms)
				} else {
					cpuMs += ms
				}
			}
		}
		s.add("collector, 50 M elements: cycles", float64(len(cycles)))
		s.add("collector: % of the CPU time", 100*cpuMs/float64(cpu.Milliseconds()))
		s.add("collector: longest pause, ms", pauseMs)
		return errors.Join(err1, err2)
	})
}
