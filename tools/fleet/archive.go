package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// archiver is a fleet's valkey-archive. Once it has worked, it is part of the fleet until the folder is removed.
type archiver struct {
	fleet *ha.Fleet
	// node has the archive's place as its address, which is empty if the fleet has no archive.
	node *ha.Node
}

func findArchiver(f *ha.Fleet) (archiver, error) {
	a := archiver{fleet: f, node: &ha.Node{Name: "archiver"}}
	state, err := os.ReadFile(a.stateFile())
	if errors.Is(err, fs.ErrNotExist) {
		return a, nil
	}
	if err != nil {
		return a, err
	}
	return a, json.Unmarshal(state, a.node)
}

func (a archiver) stateFile() string { return filepath.Join(a.fleet.Dir, "archiver.json") }

// bringArchiver starts the archiver that is asked for, or that the fleet had before, unless it runs.
func bringArchiver(ctx context.Context, f *ha.Fleet, o options) error {
	a, err := findArchiver(f)
	if err != nil {
		return err
	}
	if o.archive != "" {
		if err := a.choose(o.archive); err != nil {
			return err
		}
	}
	if a.node.Addr == "" || f.Alive(a.node) {
		return nil
	}
	if err := a.start(ctx, filepath.Join(o.bin, "valkey-archive")); err != nil {
		return err
	}
	state, err := json.Marshal(a.node)
	if err != nil {
		return err
	}
	return os.WriteFile(a.stateFile(), state, 0o644)
}

func (a archiver) choose(place string) (err error) {
	if !strings.Contains(place, ":/") {
		if place, err = filepath.Abs(place); err != nil {
			return err
		}
	}
	if a.node.Addr != "" && a.node.Addr != place {
		return fmt.Errorf("the fleet in %s has its archive in %s; %s", a.fleet.Dir, a.node.Addr, removalHint)
	}
	a.node.Addr = place
	return nil
}

// start returns once the archive can be restored from. Otherwise it leaves no process behind.
func (a archiver) start(ctx context.Context, program string) error {
	process := &testenv.Process{Name: a.node.Name, LogFile: a.fleet.Log(a.node), Detached: true}
	folder := filepath.Dir(process.LogFile)
	if err := errors.Join(os.RemoveAll(folder), os.Mkdir(folder, 0o755)); err != nil {
		return err
	}
	sentinels := strings.Join(a.fleet.SentinelAddrs(), ",")
	if err := process.Start(exec.Command(program, "run", "--sentinel", sentinels, "--to", a.node.Addr)); err != nil {
		return err
	}
	a.node.PID = process.PID()
	fmt.Printf("started %-10s  (process %d, %s); waiting for its first upload ...\n", a.node.Name, a.node.PID, folder)
	before := a.field("archive_newest_time")
	err := testenv.Poll(ctx, healthyMax, testenv.Until(func() bool {
		newest := a.field("archive_newest_time")
		return !process.Running() || newest != "" && newest != "0" && newest != before
	}))
	if err == nil && process.Running() {
		return nil
	}
	process.Kill()
	log, err := os.ReadFile(process.LogFile)
	return errors.Join(fmt.Errorf("the fleet runs, but its archiver has stored nothing:\n%s", log), err)
}

// field returns a field of the primary's INFO, or "" if there is none.
func (a archiver) field(name string) string {
	primary, err := a.fleet.Leading()
	if err != nil {
		return ""
	}
	info, _ := ha.Info(primary, "replication")
	return info[name]
}

func stopArchiver(f *ha.Fleet) error {
	a, err := findArchiver(f)
	if err != nil {
		return err
	}
	return f.Kill(syscall.SIGTERM, a.node)
}

func showArchiver(f *ha.Fleet) {
	a, err := findArchiver(f)
	if err != nil || a.node.Addr == "" {
		return
	}
	state := "has not reached the primary"
	if !f.Alive(a.node) {
		state = "stopped"
	} else if age := a.field("archive_age_seconds"); age != "" {
		state = "has all writes until " + age + " s ago"
	}
	fmt.Printf("  %-10s  %s  %s\n", a.node.Name, a.node.Addr, state)
}
