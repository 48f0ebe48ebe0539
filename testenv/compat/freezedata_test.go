package compat

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"valkey/internal/version"
	"valkey/testenv"
)

const (
	configFile   = "valkey.conf"
	servedSuffix = ".served"
	storedConfig = "appendonly yes\naclfile users.acl\naof-timestamp-enabled yes\nauto-aof-rewrite-percentage 0\n"
)

// freezeData makes the programs under test write their data folders, and archives them with the replies that they
// served. Valkey's module file names behave the same as the built-in names, so they get no separate folders.
func freezeData(t *testing.T) {
	t.Helper()
	files := map[string][]byte{}
	freeze := func(names moduleNames, name string, write func(*dataFolder)) {
		t.Run(names.label+"/"+name, func(t *testing.T) {
			f := newDataFolder(t, names)
			write(f)
			f.collect(files, names.label+"/"+name)
		})
	}
	for _, names := range []moduleNames{ownNames, redisNames} {
		for name, write := range map[string]func(*dataFolder){
			"rewritten": writeRewritten, "no-preamble": writeWithoutPreamble, "never-rewritten": writeNeverRewritten,
			"flushed": writeFlushed, "base-of-redis": writeAfterRedis, "cluster": writeCluster, "strict": writeStrict,
		} {
			freeze(names, name, write)
		}
	}
	if isReleasedSince(t, "0.6.0") {
		freeze(ownNames, "source-shard", writeSourceShard)
		freeze(ownNames, "target-shard", writeTargetShard)
		freeze(ownNames, "set-aside", writeSetAside)
	}
	if isReleasedSince(t, "0.7.0") {
		freeze(ownNames, "continued-dump", writeContinuedDump)
		freeze(ownNames, "replaced", writeReplaced)
	}
	if isReleasedSince(t, "0.8.0") {
		freeze(ownNames, "joined", writeJoined)
	}
	if !t.Failed() {
		writeArchive(t, filepath.Join("released", *release+archiveSuffix), files)
	}
}

// writeRewritten produces an AOF with an RDB base and two incr files.
func writeRewritten(f *dataFolder) {
	f.start()
	f.runScripts("flush", "fill")
	f.rewrite()
	f.runScripts("change")
	// A rewrite that never finishes leaves its new incr file next to the old one.
	f.run("CONFIG SET rdb-key-save-delay 100000000", "BGREWRITEAOF")
	testenv.Eventually(f.t, freezeWait, "the AOF has two increments", func() bool {
		increments, err := filepath.Glob(filepath.Join(f.dir, "appendonlydir", "*.incr.aof"))
		return err == nil && len(increments) == 2
	})
	f.run("CONFIG SET appendfsync always") // With everysec, the kill could lose the last writes.
	f.runScripts("last")
	f.serve("aof", "")
	f.server.Kill()
}

// writeWithoutPreamble produces an AOF whose base consists of commands.
func writeWithoutPreamble(f *dataFolder) {
	f.start("--aof-use-rdb-preamble", "no")
	f.runScripts("flush", "fill")
	f.rewrite()
	f.runScripts("change", "last")
	f.serve("aof", "")
}

// writeNeverRewritten produces an AOF with every write in its incr file, and a dump for each compression setting.
func writeNeverRewritten(f *dataFolder) {
	f.start()
	f.runScripts("flush", "fill", "change", "last")
	f.serve("aof", "")
	compressions := []string{"yes"}
	if isReleasedSince(f.t, "0.4.0") {
		compressions = append(compressions, "lz4", "zstd")
	}
	for _, compression := range compressions {
		f.run("CONFIG SET rdbcompression "+compression, "SAVE")
		name := "dump-" + compression
		must(f.t, os.Rename(filepath.Join(f.dir, "dump.rdb"), filepath.Join(f.dir, name+".rdb")))
		f.serve(name, "--appendonly no --dbfilename "+name+".rdb")
	}
}

// writeFlushed produces an AOF whose incr file flushes the data in its base.
func writeFlushed(f *dataFolder) {
	f.start()
	f.runScripts("fill")
	f.rewrite()
	f.runScripts("flush")
	reads := stepsOf("DBSIZE", ".sorted FT._LIST", "FCALL kept 0")
	if isReleasedSince(f.t, "0.4.0") {
		reads = append(reads, stepsOf(".sorted FT.DICTDUMP in-base", ".sorted FT.DICTDUMP between-flushes")...)
	}
	f.record("aof", "", reads)
}

// writeAfterRedis appends to the AOF of an empty Redis, so that different servers have written the base and the incr
// file.
func writeAfterRedis(f *dataFolder) {
	const noChecksum = "\x00\x00\x00\x00\x00\x00\x00\x00"
	const prefix = "appendonlydir/appendonly.aof."
	f.put(prefix+"1.base.rdb", "REDIS0011\xfa\x09redis-ver\x057.2.4\xfa\x08aof-base\xc0\x01\xff"+noChecksum)
	f.put(prefix+"1.incr.aof", "")
	f.put(prefix+"manifest", "file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n")
	f.start()
	f.runScripts("flush", "fill", "change", "last")
	f.serve("aof", "")
}

// writeCluster produces the data folder of a cluster node that has all slots.
func writeCluster(f *dataFolder) {
	f.start("--cluster-enabled", "yes", "--cluster-databases", "16", "--cluster-port", fmt.Sprint(testenv.Port(f.t)))
	f.run("CLUSTER SET-CONFIG-EPOCH 7", "CLUSTER ADDSLOTSRANGE 0 16383")
	f.await("cluster_state:ok", "CLUSTER", "INFO")
	f.runScripts("flush", "fill")
	f.rewrite()
	f.runScripts("change", "last")
	// The option is needed because a node that has just started reports the cluster as down for a while.
	f.serve("aof", "--cluster-allow-reads-when-down yes",
		"CLUSTER MYID", ".field cluster_my_epoch CLUSTER INFO", ".field cluster_slots_assigned CLUSTER INFO")
}

// writeStrict produces the data folder of a primary in strict mode. Without its fleet such a server serves no data and
// only shows its in-sync set, so the data is read with strict mode off.
func writeStrict(f *dataFolder) {
	f.start(strictArgs...)
	fleet := startStrictFleet(f.t, f.server, f.names, 1)
	f.runScripts("flush", "fill")
	f.rewrite()
	f.runScripts("change", "last")
	f.serve("aof", "--min-sync-replicas 0")
	f.run("SAVE")
	f.serve("dump", "--min-sync-replicas 0 --appendonly no")
	fleet.sentinels[0].Kill()
	set := stepsOf(".field sync_set INFO replication", ".field sync_members INFO replication")
	f.record("set-in-aof", "", set)
	f.record("set-in-dump", "--appendonly no", set)
}

// dataFolder is a folder in which a server of the release under test writes its data, to be archived for later releases
// to load.
type dataFolder struct {
	t      *testing.T
	dir    string
	names  moduleNames
	server *testenv.Server
	// rewrites counts the calls of rewrite.
	rewrites int
}

func newDataFolder(t *testing.T, names moduleNames) *dataFolder {
	t.Helper()
	f := &dataFolder{t: t, dir: t.TempDir(), names: names}
	f.put(configFile, storedConfig)
	f.put("users.acl", "")
	return f
}

func (f *dataFolder) put(name, text string) {
	name = filepath.Join(f.dir, name)
	must(f.t, os.MkdirAll(filepath.Dir(name), 0o755))
	must(f.t, os.WriteFile(name, []byte(text), 0o644))
}

func (f *dataFolder) start(args ...string) {
	args = slices.Concat([]string{filepath.Join(f.dir, configFile)}, f.names.args(), args)
	f.server = testenv.Ours.StartIn(f.t, f.dir, args...)
}

func (f *dataFolder) run(commands ...string) { succeed(f.t, f.server, stepsOf(commands...)) }

func (f *dataFolder) runScripts(names ...string) {
	for _, name := range names {
		succeed(f.t, f.server, storedScript(f.t, name))
	}
}

func (f *dataFolder) await(text string, command ...any) { awaitText(f.t, f.server, text, command...) }

func (f *dataFolder) rewrite() {
	f.run("BGREWRITEAOF")
	f.rewrites++
	f.await(fmt.Sprint("aof_rewrites:", f.rewrites), "INFO", "persistence")
	f.await("aof_rewrite_in_progress:0", "INFO", "persistence")
}

// serve saves the settings and the users, and records the replies to read.txt and to the commands in more. A server
// that later starts on the folder with args must give the same replies.
func (f *dataFolder) serve(name, args string, more ...string) {
	f.run("ACL SAVE", "CONFIG REWRITE")
	awaitIndexes(f.t, f.server)
	f.record(name, args, slices.Concat(storedScript(f.t, "read"), stepsOf(more...)))
}

func (f *dataFolder) record(name, args string, steps []step) {
	for i, reply := range succeed(f.t, f.server, steps) {
		steps[i].before = nil
		steps[i].reply = strings.Split(reply, "\n")
	}
	steps[0].before = []string{"# " + args}
	f.put(name+servedSuffix, formatScript(steps, nil))
}

// givenAtStart matches the configuration lines that differ from run to run. The test that loads a folder supplies its
// own.
var givenAtStart = regexp.MustCompile(`(?m)^(dir|bind|port|cluster-port|loadmodule|rdb-key-save-delay) .*\n`)

// collect stops the server, and adds the folder's files under a prefix.
func (f *dataFolder) collect(files map[string][]byte, prefix string) {
	f.server.Stop(f.t)
	folder := os.DirFS(f.dir)
	must(f.t, fs.WalkDir(folder, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || path.Ext(name) == ".log" {
			return err
		}
		data, err := fs.ReadFile(folder, name)
		if name == configFile {
			data = givenAtStart.ReplaceAll(data, nil)
		}
		files[path.Join(prefix, name)] = data
		return err
	}))
}

// storedScript reads a script of testdata/stored. It leaves out each paragraph that begins with "# since VERSION" if
// the release is older.
func storedScript(t *testing.T, name string) (steps []step) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", "stored", name+".txt"))
	must(t, err)
	for paragraph := range strings.SplitSeq(string(text), "\n\n") {
		head, _, _ := strings.Cut(paragraph, "\n")
		if since, ok := strings.CutPrefix(head, "# since "); ok && !isReleasedSince(t, since) {
			continue
		}
		some, _, err := parseScript(paragraph)
		must(t, err)
		steps = append(steps, some...)
	}
	return steps
}

// isReleasedSince reports whether the programs under test are of the given release or a later one.
func isReleasedSince(t *testing.T, first string) bool {
	t.Helper()
	frozen, err := version.Parse(cmp.Or(*release, version.Release()))
	must(t, err)
	since, err := version.Parse(first)
	must(t, err)
	return frozen.Compare(since) >= 0
}

func stepsOf(commands ...string) (steps []step) {
	for _, command := range commands {
		steps = append(steps, step{command: command})
	}
	return steps
}

// succeed runs commands and returns their replies. An error reply ends the test, since the release's archived data
// would otherwise be incomplete without anyone noticing.
func succeed(t *testing.T, server *testenv.Server, steps []step) []string {
	t.Helper()
	all := replies(t, server, steps)
	for i, reply := range all {
		if strings.Contains(reply, "(error)") {
			t.Errorf("%s: %s", steps[i].command, reply)
		}
	}
	if t.Failed() {
		t.FailNow()
	}
	return all
}

// awaitText repeats a command until its reply contains the text.
func awaitText(t *testing.T, server *testenv.Server, text string, command ...any) {
	t.Helper()
	c := server.Client(t)
	defer c.Close()
	testenv.Eventually(t, freezeWait, fmt.Sprint(command, " shows ", text), func() bool {
		return strings.Contains(compact(c.Do(command...)), text)
	})
}
