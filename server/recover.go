package server

import (
	"math"
	"path/filepath"

	"valkey/configs"
	"valkey/internal/vfs"
	"valkey/server/aof"
	"valkey/server/persist"
)

// recoverDatabases is how many databases a log may use. An unused one costs a pointer.
const recoverDatabases = "65536"

// Recover writes the state at a point of an append-only file as a dump. The commands run in a server with all modules,
// which listens nowhere and writes no other file. Its warnings go to standard output.
func Recover(point aof.Point, dump, version string) (persist.Recovered, error) {
	args := []string{"--save", "", "--loglevel", "warning", "--databases", recoverDatabases}
	for _, m := range configs.Modules() {
		args = append(args, "--loadmodule", m.RedisFiles[0]) // under that name it reads the logs of both kinds
	}
	c, err := configs.Load(configs.Source{FS: vfs.OS{}, Dir: filepath.Dir(dump), Args: args})
	if err != nil {
		return persist.Recovered{}, err
	}
	c.BusyReplyThreshold = math.MaxInt32 // no loop would resume a script that has yielded
	s, err := New(Options{Config: c, Version: version})
	if err != nil {
		return persist.Recovered{}, err
	}
	defer s.stop()
	return s.storage.Recover(point, dump)
}
