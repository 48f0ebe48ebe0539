package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"valkey/testenv"
)

// timedModule is the source of the C module to measure, relative to the repository's root.
const timedModule = "server/modhost/testdata/timed.c"

// measureLibrary measures the CPU time of a C module's commands. For our server, it also compares GET and SET between
// the build that has loaded the module and the static build.
func measureLibrary(o options, s *side, rep int) error {
	if s.name == "Redis" { // The module looks the API up under Valkey's prefix, which Redis lacks.
		return nil
	}
	dir, err := os.MkdirTemp("", "valkey-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // what stays in a temporary folder does not matter to a measurement
	library := filepath.Join(dir, "timed.so")
	if out, err := exec.Command("cc", "-O2", "-shared", "-fPIC", "-o", library, timedModule).CombinedOutput(); err != nil {
		return fmt.Errorf("building %s: %w\n%s", timedModule, err, out)
	}
	args := [][]string{nil, {"--loadmodule", library}}
	err = withServer(o, s.path, func(srv *testenv.Server) error { return timeLibrary(s, srv) }, args[1]...)
	if err != nil || s.name != "ours" {
		return err
	}
	var cpu [2][]float64
	for i := range args {
		i = (i + rep) % len(args)
		err = errors.Join(err, withServer(o, s.path, func(srv *testenv.Server) (err error) {
			cpu[i], err = costOfSetAndGet(o, srv)
			return err
		}, args[i]...))
	}
	if err != nil {
		return err
	}
	for i, name := range []string{"SET", "GET"} {
		s.add(name+", pipeline 16: CPU with a library ÷ static", cpu[1][i]/cpu[0][i])
	}
	return nil
}

func timeLibrary(s *side, srv *testenv.Server) error {
	for _, line := range []string{"TIMED.ECHO text", "TIMED.ADD counter", "TIMED.CALL number"} {
		t := times{line, 0, 2 * million}
		cpu, err := t.cost(srv, commandPipeline)
		if err != nil {
			return err
		}
		s.add(t.name()+": CPU µs/op", cpu)
	}
	return nil
}

func costOfSetAndGet(o options, srv *testenv.Server) (all []float64, err error) {
	if err := fill(srv.Addr, o.keys, o.valueBytes); err != nil {
		return nil, err
	}
	for _, c := range []command{set(o.valueBytes), get(o.valueBytes)} {
		l := load{addr: srv.Addr, command: c, clients: o.clients, pipeline: 16, keys: o.keys}
		_, cpu, err := l.cost(o, srv)
		if err != nil {
			return nil, err
		}
		all = append(all, cpu)
	}
	return all, nil
}
