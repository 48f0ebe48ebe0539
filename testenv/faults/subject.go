package main

import (
	"context"
	"fmt"
	"path/filepath"

	"valkey/testenv/ha"
	"valkey/testenv/lab"
	"valkey/testenv/shipped"
)

// The subjects' names.
const (
	ours        = "ours"
	stock       = "stock"
	lastRelease = "release"
	// threeCopies is our programs with three servers, in a cell of the pair.
	threeCopies = "three"
)

// subject is the programs that a trial runs, with their settings.
type subject struct {
	name, folder     string
	server, sentinel string
	frontOptions     []string
	// node is what a server of a cluster has besides.
	node string
	// python has redis-py. It is empty if none does.
	python string
	// isFull is set if ballast fills maxmemory.
	isFull bool
	// isArchived is set if valkey-archive follows the fleet.
	isArchived bool
}

// newSubject gives our programs the shipped files with exactly once, and the last release the lines of those that it
// knows. Stock has its defaults, with the same AOF and timeouts.
func newSubject(ctx context.Context, name, folder string, files shipped.Files) (subject, error) {
	folder, err := filepath.Abs(folder)
	if name == stock || name == quickStock {
		timeouts := files.Timeouts(ha.Name)
		if name == quickStock {
			timeouts = quickTimeouts(files.RecoveryTime)
		}
		return subject{
			name: name, folder: folder, server: "appendonly yes\n", sentinel: timeouts,
			node: fmt.Sprintf("cluster-enabled yes\ncluster-node-timeout %d\n", files.DownAfter.Milliseconds()),
		}, err
	}
	var unknown []string
	if name == lastRelease && err == nil {
		unknown, err = lab.RefusedLines(ctx, folder, files)
	}
	return subject{
		name: name, folder: folder, frontOptions: files.FrontOptions, node: "cluster-enabled yes\n",
		server:   lab.WithoutLines(files.Server+files.ExactlyOnce, unknown),
		sentinel: lab.WithoutLines(files.Sentinel+files.Timeouts(ha.Name)+files.Recovery(ha.Name), unknown),
	}, err
}

func (s subject) isStock() bool { return s.name == stock || s.name == quickStock }

// isUnderTest reports whether the subject has the programs of -bin.
func (s subject) isUnderTest() bool {
	return s.name == ours || s.name == threeCopies || s.name == direct
}

func (s subject) hasFrontPorts() bool { return !s.isStock() && s.name != direct }

// program returns the path of valkey-<kind>.
func (s subject) program(kind string) string { return filepath.Join(s.folder, "valkey-"+kind) }
