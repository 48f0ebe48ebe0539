package server_test

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/protocol/outlook"
	"valkey/testenv"
)

func freePort(t *testing.T) string {
	t.Helper()
	port, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	return port
}

// startTarget starts a server with a port, and returns its address and its socket.
func startTarget(t *testing.T, args ...string) (address, socket string) {
	t.Helper()
	port := freePort(t)
	return "127.0.0.1:" + port, start(t, append([]string{"--bind", "127.0.0.1", "--port", port}, args...)...)
}

// rehearsed runs commands, which must reply OK, and then makes the server rehearse a connection to each of addresses.
// It returns the outcomes.
func rehearsed(t *testing.T, socket string, addresses []string, commands ...string) (results []string) {
	t.Helper()
	in := asked(t, socket, commands...)
	for _, command := range commands {
		if got := readLine(t, in); got != "+OK" {
			t.Fatalf("%s: %s", command, got)
		}
	}
	testenv.Eventually(t, time.Minute, "all results", func() bool {
		in := asked(t, socket, strings.Join(outlook.Order("test", addresses), " "))
		if got := readLine(t, in); got != "*"+strconv.Itoa(len(addresses)) {
			t.Fatalf("the order is answered with %s", got)
		}
		results = nil
		for range addresses {
			results = append(results, readBulk(t, in))
		}
		return !slices.Contains(results, outlook.Pending)
	})
	return results
}

func TestRehearsalLogsInAsAReplicaWould(t *testing.T) {
	t.Parallel()
	log := filepath.Join(t.TempDir(), "log")
	users := "--user default off --user admin on >a +@all --user copy on >c +psync +replconf " +
		"--user reader on >r +replconf --user mute on >m +psync"
	target, socket := startTarget(t, append(strings.Fields(users), "--logfile", log)...)
	info := func() string {
		in := asked(t, socket, "AUTH admin a", "INFO")
		readLine(t, in)
		return readBulk(t, in)
	}
	_, runID, _ := strings.Cut(info(), "run_id:")
	logged, _ := os.ReadFile(log)
	source := start(t)
	for login, want := range map[string]string{
		`primaryuser "" primaryauth ""`:    "-NOAUTH",
		`primaryuser copy primaryauth x`:   "-WRONGPASS",
		`primaryuser reader primaryauth r`: "-NOPERM User reader has no permissions to run the 'psync' command",
		`primaryuser mute primaryauth m`:   "-NOPERM User mute has no permissions to run the 'replconf' command",
		`primaryuser copy primaryauth c`:   runID[:40],
	} {
		if got := rehearsed(t, source, []string{target}, "CONFIG SET "+login)[0]; !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s", login, got)
		}
	}
	after := info()
	if now, _ := os.ReadFile(log); len(now) != len(logged) || !strings.Contains(after, "sync_full:0\r\n") {
		t.Errorf("the target has logged %q, or has begun a sync:\n%s", now[len(logged):], after)
	}
}

func TestRehearsalTriesEachAddress(t *testing.T) {
	t.Parallel()
	withoutPsync, _ := startTarget(t, "--rename-command", "PSYNC", "other")
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	closed := "127.0.0.1:" + freePort(t)
	got := rehearsed(t, start(t), []string{withoutPsync, silent.Addr().String(), closed})
	for i, want := range []string{"unknown command 'PSYNC'", outlook.Silence, "connection refused"} {
		if got[i][0] != '-' || !strings.HasSuffix(got[i], want) {
			t.Errorf("got %q, want %q", got[i], want)
		}
	}
}

func TestOutlookShowsChangesAndRefusals(t *testing.T) {
	socket := start(t)
	before := outlookFor(t, socket, "SET k "+strings.Repeat("v", 30_000))
	after := outlookFor(t, socket, "CONFIG SET maxmemory 1")
	wasWell := before.Rehearses && before.Refusal == ""
	if !wasWell || after.Changes == before.Changes || after.Refusal != outlook.OutOfMemory {
		t.Errorf("before: %v; after: %v", before, after)
	}
}
