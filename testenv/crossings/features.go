package main

import (
	"fmt"
	"strings"
)

// feature is something that all servers of a trial have switched on, and that its clients use. All fields but name are
// optional.
type feature struct {
	name  string
	needs need
	// fits reports whether the feature can be part of a crossing. If fits is nil, it can be part of all.
	fits func(crossing) bool
	// config is appended to each server's configuration file.
	config string
	tls    bool
	evicts bool
	// setup runs after the old data has been written.
	setup func(*trial) error
	// add is the command that replaces SADD in the tracked writes, if it is set.
	add string
	// traffic returns the nth command of a client whose writes are not tracked.
	traffic func(n int) command
	// probe is a command that reads state outside the keyspace. At the end all servers must give the same reply to it.
	probe command
}

var features = []*feature{
	{
		name:    "loops",
		config:  "io-threads 4\n",
		traffic: func(n int) command { return command{"GET", oldKey(n % oldKeys)} },
	},
	{name: "tls", tls: true},
	{
		name:    "compression",
		config:  "repl-compression zstd\nrdbcompression lz4\n",
		traffic: func(n int) command { return command{"SET", key("text", n%50), strings.Repeat(fmt.Sprint(n), 500)} },
	},
	{
		name:   "users",
		config: "replicate-acl yes\n",
		traffic: func(n int) command {
			if n%10 != 1 { // Each change costs every server two fsyncs.
				return command{"ACL", "USERS"}
			}
			return command{"ACL", "SETUSER", fmt.Sprint("guest", n%3), "reset", "on", fmt.Sprint(">", n), "+get"}
		},
		probe: command{"ACL", "LIST"},
	},
	{
		name:   "search",
		config: "loadmodule json\nloadmodule search\n",
		setup: func(t *trial) error {
			return t.write(command{"FT.CREATE", "documents", "ON", "JSON", "SCHEMA", "$.n", "AS", "n", "NUMERIC"})
		},
		traffic: func(n int) command {
			return command{"JSON.SET", key("document", n%200), "$", fmt.Sprintf(`{"n":%d}`, n)}
		},
		probe: command{"FT.SEARCH", "documents", "@n:[0 +inf]", "NOCONTENT", "SORTBY", "n", "LIMIT", 0, 200},
	},
	{
		name:    "module-thread",
		needs:   needsModules,
		add:     "WORKER.SADD",
		traffic: func(int) command { return command{"SET", tag + "busy", 1, "PX", 1000} },
	},
	{name: "eviction", evicts: true, setup: fillCache, traffic: func(n int) command { return cacheEntry(cacheKeys + n) }},
	{
		name:    "expiry",
		traffic: func(n int) command { return command{"SET", key("brief", n), n, "PX", 1 + n*37%1000} },
	},
	{name: "receipts", fits: canKeepSessions, setup: startFront},
}

const (
	cacheKeys       = 500
	cacheEntryBytes = 16 << 10
)

func cacheEntry(n int) command {
	return command{"SET", key("cached", n), value(n, cacheEntryBytes), "EX", distantSeconds}
}

// fillCache fills the primary up to maxmemory, so that each further cache entry evicts another.
func fillCache(t *trial) error {
	var entries []command
	for n := range cacheKeys {
		entries = append(entries, cacheEntry(n))
	}
	if err := t.write(entries...); err != nil {
		return err
	}
	return t.limitMemory(100)
}

type persistence string

const (
	noFiles     persistence = "no-files"
	snapshots   persistence = "rdb"
	aofEverysec persistence = "aof-everysec"
	aofAlways   persistence = "aof-always"
)

var persistences = []persistence{noFiles, snapshots, aofEverysec, aofAlways}

func (p persistence) hasLog() bool { return p == aofEverysec || p == aofAlways }

const frequentSaves = "5 1"

var persistenceConfig = map[persistence]string{
	noFiles:     "appendonly no\nsave \"\"\n",
	snapshots:   "appendonly no\nsave " + frequentSaves + "\n",
	aofEverysec: "save \"\"\nappendonly yes\n",
	aofAlways:   "save \"\"\nappendonly yes\nappendfsync always\n",
}
