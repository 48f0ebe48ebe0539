package server

import (
	"cmp"
	"math"
	"path/filepath"

	"valkey/configs"
	"valkey/internal/vfs"
	"valkey/server/aof"
	"valkey/server/cluster/routing"
	"valkey/server/commands/families"
	"valkey/server/engine"
	"valkey/server/persist"
)

// recoverDatabases is how many databases an AOF under recovery may use. An unused database costs only a pointer.
const recoverDatabases = "65536"

// Recover replays an append-only file or a stream, and writes the chosen keys to an RDB file. renames are the
// rename-command lines of the server that wrote it.
func Recover(want persist.Recovery, version string, renames ...configs.Rename) (persist.Recovered, error) {
	try := func(sifts bool, loglevel string) (persist.Recovered, error) {
		s, err := newRecovering(filepath.Dir(cmp.Or(want.Dump, "/")), version, loglevel, renames...)
		if err != nil {
			return persist.Recovered{}, err
		}
		defer s.endRecovery()
		want.Sifts = sifts
		return s.storage.Recoverer().Recover(want)
	}
	if want.Keys != nil && len(renames) == 0 { // Sifting knows some commands by their usual names.
		if got, err := try(true, "nothing"); err == nil {
			return got, nil
		}
	}
	return try(false, "warning") // This also reports any real fault that the first try has met.
}

// endRecovery frees the data, since the process may go on to another recovery.
func (s *Server) endRecovery() {
	s.stop()
	s.workers.running.Wait()
	_ = s.Close() // The result is complete.
}

// Replay replays an append-only file up to point, only to find out whether it loads.
func Replay(point aof.Point) error {
	s, err := newRecovering("/", "", "nothing")
	if err != nil {
		return err
	}
	defer s.stop()
	return s.storage.Recoverer().Replay(point)
}

// Salvage replays whatever is readable of the given AOFs, and writes the resulting data to the RDB file dump.
// partial marks that as no whole data set.
func Salvage(
	logs [][]aof.Extent, dump, version string, partial bool, renames ...configs.Rename,
) (persist.Salvaged, error) {
	s, err := newRecovering(filepath.Dir(dump), version, "warning", renames...)
	if err != nil {
		return persist.Salvaged{}, err
	}
	defer s.stop()
	return s.storage.Recoverer().Salvage(logs, dump, partial)
}

// Unrepeatable is [persist.Storage.Unrepeatable], with the commands of all modules.
func Unrepeatable(tail []byte) (command string, err error) {
	s, err := newRecovering("/", "", "nothing")
	if err != nil {
		return "", err
	}
	defer s.stop()
	return s.storage.Unrepeatable(tail), nil
}

// RecoveryCommands returns a new table of the commands that Recover can replay.
func RecoveryCommands() (*engine.Table, error) {
	c, err := recoveryConfig("/", "nothing")
	if err != nil {
		return nil, err
	}
	modules, err := families.Loaded(c)
	if err != nil {
		return nil, err
	}
	return newTable(modules, nil)
}

func recoveryConfig(dir, loglevel string) (*configs.Config, error) {
	args := []string{"--save", "", "--loglevel", loglevel, "--databases", recoverDatabases}
	for _, m := range configs.Modules() {
		// Under Redis's file name, the module can replay the AOFs of both Redis and Valkey.
		args = append(args, "--loadmodule", m.RedisFiles[0])
	}
	return configs.Load(configs.Source{FS: vfs.OS{}, Dir: dir, Args: args})
}

// newRecovering makes a server with all modules, which listens nowhere and writes no file but the dump. Its log goes
// to standard output.
func newRecovering(dir, version, loglevel string, renames ...configs.Rename) (*Server, error) {
	c, err := recoveryConfig(dir, loglevel)
	if err != nil {
		return nil, err
	}
	c.RenameCommand = renames
	c.BusyReplyThreshold = math.MaxInt32 // A script must never yield, as no event loop runs to resume it.
	s, err := New(Options{Config: c, Version: version, keepsSlots: true})
	// A slot map in the dump tells restore that the dump is one shard's, and must not empty the other shards.
	if err == nil {
		routing.AttachRecovery(s.engine)
	}
	return s, err
}
