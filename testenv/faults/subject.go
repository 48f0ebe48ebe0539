package main

import (
	"path/filepath"

	"valkey/testenv/ha"
	"valkey/testenv/shipped"
)

// The subjects' names.
const (
	ours        = "ours"
	stock       = "stock"
	lastRelease = "release"
)

// subject is the programs that a trial runs, with their settings.
type subject struct {
	name, folder     string
	server, sentinel string
	frontOptions     []string
}

// newSubject gives our programs the shipped files with exactly once. Stock has its defaults, with the same AOF and
// timeouts.
func newSubject(name, folder string, files shipped.Files) (subject, error) {
	folder, err := filepath.Abs(folder)
	if name == stock {
		return subject{name: name, folder: folder, server: "appendonly yes\n", sentinel: files.Timeouts(ha.Name)}, err
	}
	return subject{
		name: name, folder: folder, server: files.Server + files.ExactlyOnce,
		sentinel: files.Sentinel + files.Timeouts(ha.Name) + files.Recovery(ha.Name), frontOptions: files.FrontOptions,
	}, err
}

func (s subject) isStock() bool { return s.name == stock }

// program returns the path of valkey-<kind>.
func (s subject) program(kind string) string { return filepath.Join(s.folder, "valkey-"+kind) }
