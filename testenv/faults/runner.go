package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
)

// trialSources are the files that decide what a trial does. Those that only judge or report it are not among them.
var trialSources = []string{
	"testenv/lab/*.go", "testenv/traffic/*.go", "testenv/faults/checks.go", "testenv/faults/clients.go",
	"testenv/faults/machine.go", "testenv/faults/site.go", "testenv/faults/start.go", "testenv/faults/strikes.go",
	"testenv/faults/table.go", "testenv/faults/trial.go", "testenv/faults/ballast.go", "testenv/faults/archive.go",
	"testenv/faults/journal.go", "testenv/faults/scenarios.go", "testenv/faults/roamers.go", "testenv/faults/crowd.go",
	"testenv/faults/cost.go", "testenv/faults/traces.go", "testenv/faults/pair.go", "testenv/faults/cluster.go",
	"testenv/faults/moves.go", "testenv/faults/shardclients.go", "testenv/faults/goredis.go",
	"testenv/faults/valkeygo.go", "testenv/faults/redispy.go", "testenv/faults/testdata/*.py",
}

// runner tries one subject, and caches the results for as long as its programs, its settings and the trials stay the
// same. Any goroutine may use it.
type runner struct {
	subject
	// dir has a file for each result, and logs a folder for each trial.
	dir, logs string
	// reuse is false if every result is to be measured again.
	reuse bool
	sites *room
}

// room limits the trials that run at once.
type room struct {
	// door keeps two trials from each holding a part of what they need.
	door  sync.Mutex
	taken chan struct{}
}

func newRoom(places int) *room { return &room{taken: make(chan struct{}, places)} }

// enter waits for some places, or for all if there are fewer.
func (r *room) enter(places int) (leave func()) {
	r.door.Lock()
	defer r.door.Unlock()
	places = min(places, cap(r.taken))
	for range places {
		r.taken <- struct{}{}
	}
	return func() {
		for range places {
			<-r.taken
		}
	}
}

// placesFor counts three shards of ours as two fleets.
func (s subject) placesFor(c cell) int {
	if c.place.hasShards() && !s.isStock() {
		return 2
	}
	return 1
}

func newRunner(s subject, o options, sites *room) (*runner, error) {
	// A program may be a script that starts another.
	version, err := exec.Command(s.program("server"), "--version").Output()
	if err != nil {
		return nil, fmt.Errorf("the programs of %s: %w", s.name, err)
	}
	if s.name == ours || s.name == stock || s.name == lastRelease {
		fmt.Fprintf(os.Stdout, "%s: %s", s.name, version)
	}
	files := []string{s.program("server"), s.program("sentinel")}
	if s.isArchived {
		files = append(files, s.program("archive"))
	}
	for _, glob := range trialSources {
		matches, _ := filepath.Glob(glob) // The patterns are well formed.
		if len(matches) == 0 {
			return nil, fmt.Errorf("%s is missing; run this from the repository's root", glob)
		}
		files = append(files, matches...)
	}
	digest := sha256.New()
	fmt.Fprint(digest, version, s.server, s.sentinel, s.frontOptions, s.node, s.python)
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		digest.Write(data)
	}
	dir := filepath.Join(o.cache, fmt.Sprintf("%s-%.6x", s.name, digest.Sum(nil)))
	reuse := !s.isUnderTest() || o.resume // The pair and three copies must share their load.
	return &runner{subject: s, dir: dir, logs: o.dir, reuse: reuse, sites: sites}, os.MkdirAll(dir, 0o755)
}

// trial is a [source].
func (k *runner) trial(ctx context.Context, c cell, round int) (r result, err error) {
	file := filepath.Join(k.dir, fmt.Sprintf("%s.%d.json", c.fileName(), round))
	if data, err := os.ReadFile(file); k.reuse && err == nil && json.Unmarshal(data, &r) == nil && !r.stalled() {
		return r, nil
	}
	dir := filepath.Join(k.logs, c.fileName(), fmt.Sprint(k.name, "-", round))
	leave := k.sites.enter(k.placesFor(c))
	defer leave()
	if ctx.Err() != nil {
		return r, ctx.Err()
	}
	if r, err = try(ctx, c, k.subject, dir); err != nil && r.stalled() {
		dir += ".again" // A stall can fail the fleet over before its fault.
		r, err = try(ctx, c, k.subject, dir)
	}
	if err != nil {
		return r, fmt.Errorf("%s could not be tried: %w", k.name, err)
	}
	data, err := json.MarshalIndent(r, "", "\t")
	return r, errors.Join(err, os.WriteFile(file, data, 0o644),
		os.WriteFile(filepath.Join(dir, "result.json"), data, 0o644))
}
