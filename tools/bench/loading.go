package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"valkey/testenv"
)

// loadingElements is the total number of elements in each RDB file.
const loadingElements = million

// loadingTypes lists the data types to load, each with a command that adds an element.
var loadingTypes = []struct{ name, add string }{
	{"hashes", "HSET $key $elem $score"}, {"sets", "SADD $key $elem"}, {"sorted sets", "ZADD $key $score $elem"},
	{"sorted sets with long scores", "ZADD $key $ratio $elem"},
	{"lists", "RPUSH $key $elem"}, {"streams", "XADD $key $id name $elem score $score"},
}

// loadedIn matches the log line that says how long a server took to load its RDB file.
var loadedIn = regexp.MustCompile(`DB loaded from disk: ([0-9.]+) seconds`)

const logLagMax = 5 * time.Second

// measureLoading times a SAVE and a start from the saved file, both for many small values and for a few large ones.
func measureLoading(o options, s *side) error {
	dir, err := os.MkdirTemp("", "valkey-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // what stays in a temporary folder does not matter to a measurement
	for _, t := range loadingTypes {
		for _, size := range []int{20, 128, 200_000} {
			row := fmt.Sprintf("%d %s of %d", loadingElements/size, t.name, size)
			if !o.match.MatchString(row) {
				continue
			}
			d := newData(family{fill: t.add, ordered: t.name == "streams"}, size, forms[len(forms)-1])
			d.keys = loadingElements / size
			err := withMeter(o, s.path, func(m *meter) error { return s.addSave(row, m, d, dir) })
			if err == nil {
				start := func(srv *testenv.Server) error { return s.addStart("start with "+row, srv) }
				err = withServer(o, s.path, start, "--dir", dir)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", row, err)
			}
		}
	}
	return nil
}

// addSave fills a server with d, records the CPU time of a SAVE, and moves the RDB file to dir.
func (s *side) addSave(row string, m *meter, d *data, dir string) error {
	if _, err := m.cost(d.filling()); err != nil {
		return err
	}
	cpu, err := m.cost(appendWords(nil, []string{"SAVE"}), 1)
	if err != nil {
		return err
	}
	s.add("save "+row+", CPU ms", micros(cpu)/1e3)
	return os.Rename(filepath.Join(m.dir, "dump.rdb"), filepath.Join(dir, "dump.rdb"))
}

// addStart records how long a freshly started server took to load its file, and the CPU time that it has used so far.
func (s *side) addStart(row string, srv *testenv.Server) error {
	var found []string
	logged := testenv.Until(func() bool {
		found = loadedIn.FindStringSubmatch(srv.Log())
		return found != nil
	})
	if testenv.Poll(context.Background(), logLagMax, logged) != nil { // The log may lag behind the replies.
		return fmt.Errorf("the server's log shows no load:\n%s", srv.LogTail())
	}
	seconds, err1 := strconv.ParseFloat(found[1], 64)
	cpu, err2 := testenv.CPUTime(srv.PID())
	s.add(row+", ms", seconds*1e3)
	s.add(row+", CPU ms", micros(cpu)/1e3)
	return errors.Join(err1, err2)
}
