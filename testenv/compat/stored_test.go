package compat

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"valkey/configs"
	"valkey/testenv"
)

// moduleNames is one way to name all built-in modules in loadmodule.
type moduleNames struct {
	label string
	of    func(*configs.Module) string
}

var (
	ownNames    = moduleNames{"own-names", func(m *configs.Module) string { return m.Name }}
	valkeyNames = moduleNames{"valkey-names", func(m *configs.Module) string { return m.File }}
	redisNames  = moduleNames{"redis-names", func(m *configs.Module) string { return m.RedisFiles[0] }}
)

func (n moduleNames) args() (args []string) {
	for _, m := range configs.Modules() {
		args = append(args, "--loadmodule", n.of(m))
	}
	return args
}

// TestReleasedData starts the current server on each data folder saved from an earlier release, once for each name
// under which the modules can be loaded. The server must serve what that release served. With -release, the test
// records a new release's data and quorum folders instead.
func TestReleasedData(t *testing.T) {
	if *release != "" {
		t.Run("data", freezeData)
		t.Run("quorum", freezeQuorum)
		return
	}
	forEachServed(t, "*/*/*", func(t *testing.T, server *testenv.Server, served []step) {
		for i, got := range replies(t, server, served) {
			if want := strings.Join(served[i].reply, "\n"); got != want && !isAnnouncedGuess(t, server, served[i]) {
				testenv.Lost(t, "%s\nthe release served: %s\nthis server serves: %s",
					served[i].command, want, got)
			}
		}
	})
}

// After an AOF base written by Redis, release 0.5.0 logged the same bytes for a flush that deleted the search
// dictionaries and for a flush that kept them. Once the search module is loaded under another name, no server can tell
// which flush it was. These patterns match the affected tests and reads.
var (
	undecidableFolder = regexp.MustCompile(`/0\.5\.0/(own-names/base-of-redis/aof/under-redis|` +
		`redis-names/base-of-redis/aof/under-(own|valkey))-names$`)
	undecidableRead = regexp.MustCompile(`FT\.DICTDUMP (before-flushall|between-flushes)$`)
)

// isAnnouncedGuess reports whether read is one whose right reply no server can know (see undecidableRead), and the
// server has logged a warning that it guessed. A different reply is then excused.
func isAnnouncedGuess(t *testing.T, server *testenv.Server, read step) bool {
	t.Helper()
	return undecidableFolder.MatchString(t.Name()) && undecidableRead.MatchString(read.command) &&
		strings.Contains(server.Log(), "dictionaries")
}

// TestReleasedAOFIsContinued appends writes from the current server to a release's AOF. After a restart, each write
// must have the same effect as when it first ran.
func TestReleasedAOFIsContinued(t *testing.T) {
	writes := stepsOf(
		`JSON.SET json:last $ {"account":{"balance":30},"a":1.5}`,
		`JSON.NUMINCRBY json:last $.account[?(@.balance>=10)].balance -10`,
		`JSON.NUMMULTBY json:last $.a 2`)
	forEachServed(t, "*/base-of-redis/aof", func(t *testing.T, server *testenv.Server, served []step) {
		succeed(t, server, writes)
		before := replies(t, server, served)
		server.Stop(t)
		server.Launch(t)
		awaitIndexes(t, server)
		for i, got := range replies(t, server, served) {
			if got != before[i] {
				testenv.Lost(t, "%s\nbefore the restart: %s\nafter it: %s", served[i].command, before[i], got)
			}
		}
	})
}

// forEachServed runs check for each recorded script that matches pattern, under each naming of the modules. The server
// starts on a copy of the script's folder, with the arguments in the script's first line.
func forEachServed(t *testing.T, pattern string, check func(t *testing.T, server *testenv.Server, served []step)) {
	t.Helper()
	archives, err := filepath.Glob("released/*" + archiveSuffix)
	must(t, err)
	found := 0
	for _, archive := range archives {
		files := readArchive(t, archive)
		scripts, err := fs.Glob(files, pattern+servedSuffix)
		must(t, err)
		if found > 0 && len(scripts) == 0 {
			t.Fatal(archive, "lacks", pattern, "although an earlier release has it")
		}
		found += len(scripts)
		for _, script := range scripts {
			for _, names := range []moduleNames{ownNames, valkeyNames, redisNames} {
				name := path.Join(strings.TrimSuffix(filepath.Base(archive), archiveSuffix),
					strings.TrimSuffix(script, servedSuffix), "under-"+names.label)
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					server, served := openServed(t, files, script, names)
					check(t, server, served)
				})
			}
		}
	}
	if found == 0 {
		t.Fatal("no release has", pattern)
	}
}

func openServed(t *testing.T, files fstest.MapFS, script string, names moduleNames) (*testenv.Server, []step) {
	t.Helper()
	dir := t.TempDir()
	folder, err := fs.Sub(files, path.Dir(script))
	must(t, err)
	must(t, os.CopyFS(dir, folder))
	served, _, err := parseScript(string(files[script].Data))
	must(t, err)
	args := strings.Fields(strings.TrimPrefix(served[0].before[0], "#"))
	args = append(args, "--cluster-port", strconv.Itoa(testenv.Port(t)))
	args = append(args, storedAddress(files, path.Dir(script))...)
	server := testenv.Ours.StartIn(t, dir, slices.Concat([]string{filepath.Join(dir, configFile)}, args, names.args())...)
	awaitIndexes(t, server)
	return server, served
}

var ownBusPort = regexp.MustCompile(`@(\d+)\S* myself`)

// storedAddress returns the arguments with which a cluster's node keeps its bus address, as it does in an upgrade. At
// another address it would take its folder for a copy.
func storedAddress(files fstest.MapFS, folder string) []string {
	nodes := files[path.Join(folder, "nodes.conf")]
	if nodes == nil {
		return nil
	}
	return []string{"--cluster-announce-bus-port", string(ownBusPort.FindSubmatch(nodes.Data)[1])}
}

// awaitIndexes waits until every search index has read the keys that were loaded.
func awaitIndexes(t *testing.T, server *testenv.Server) {
	t.Helper()
	c := server.Client(t)
	defer c.Close()
	testenv.Eventually(t, exampleWait, "the indexes are filled", func() bool {
		return testenv.Info(t, c, "search_background_indexing_status") == "NO_ACTIVITY"
	})
}

func replies(t *testing.T, server *testenv.Server, steps []step) (all []string) {
	t.Helper()
	r := runner{addr: server.Addr, clients: map[string]*testenv.Client{}}
	defer r.close()
	for _, s := range steps {
		reply, err := r.run(s.command)
		if err != nil {
			t.Fatalf("%s: %v", s.command, err)
		}
		all = append(all, reply)
	}
	return all
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
