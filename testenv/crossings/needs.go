package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"valkey/testenv"
	"valkey/testenv/lab"
)

const (
	serverProgram   = "valkey-server"
	modulesProgram  = "valkey-server-modules"
	sentinelProgram = "valkey-sentinel"
	cliProgram      = "valkey-cli"
	checkLogProgram = "valkey-check-aof"
)

// need is a tool or kernel facility that a feature, state or event requires, and that this machine may lack.
type need string

const (
	needsModules   need = "a C compiler and " + modulesProgram
	needsRelease   need = "the last release"
	needsStrace    need = "strace"
	needsSetpriv   need = "setpriv"
	needsCgroup    need = "a memory cgroup"
	needsMounts    need = "a tmpfs"
	needsClocks    need = "a wall clock that can be stepped"
	needsPowerCuts need = "ext4 on a loop device"
)

func (o options) needsOf(c crossing) []need {
	needs := []need{c.feature.needs, c.state.needs, c.event.needs}
	if c.event.harm == foretold {
		for _, f := range o.scenarioOf(c).faults {
			needs = append(needs, f.needs)
		}
	}
	return needs
}

// library returns the path of the compiled test module.
func (o options) library() string { return filepath.Join(o.dir, "worker.so") }

// findMissing returns, for each prerequisite of trials (such as a C compiler), why it is missing, or nil if it is
// there. It fails if no trial can run.
func findMissing(o options) (map[need]error, error) {
	for _, name := range []string{serverProgram, sentinelProgram, cliProgram} {
		if err := o.findProgram(name); err != nil {
			return nil, err
		}
	}
	bridge, err := lab.OpenBridge(o.dir)
	if err == nil {
		err = bridge.Close()
	}
	if err != nil {
		return nil, err
	}
	_, noCompiler := exec.LookPath("cc")
	missing := map[need]error{
		needsModules:   cmp.Or(noCompiler, o.findProgram(modulesProgram)),
		needsStrace:    exec.Command("strace", "-o", os.DevNull, "true").Run(),
		needsSetpriv:   exec.Command("setpriv", "--pdeathsig=keep", "true").Run(),
		needsCgroup:    tryCgroup(),
		needsMounts:    tryMount(o.dir),
		needsClocks:    testenv.CanShiftClocks(),
		needsPowerCuts: lab.TryDisks(o.dir),
	}
	if o.from == "" {
		missing[needsRelease] = errors.New("FROM names no folder")
	}
	if missing[needsModules] != nil {
		return missing, nil
	}
	out, err := exec.Command("cc", "-shared", "-fPIC", "-pthread", "-I", "server/modhost/testdata", "-o", o.library(),
		"testenv/crossings/testdata/worker.c").CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("compile the module, from the repository's root: %w: %s", err, out)
	}
	return missing, nil
}

func (o options) findProgram(name string) error {
	_, err := os.Stat(filepath.Join(o.bin, name))
	if err == nil && o.from != "" {
		_, err = os.Stat(filepath.Join(o.from, name))
	}
	return err
}

func tryCgroup() error {
	group, err := testenv.NewMemoryGroup(containerBytes)
	if err != nil {
		return err
	}
	return os.Remove(group)
}

func tryMount(dir string) error {
	d := lab.DiskAt(dir)
	if err := d.FormatInMemory(diskBytes); err != nil {
		return err
	}
	return d.Unmount()
}
