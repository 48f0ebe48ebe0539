package sentinel_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/sentinel"
	"valkey/sentinel/monitor"
	"valkey/testenv"
)

// group starts size sentinels that watch one primary, and waits until all of them are voters. It also returns their
// configuration lines.
func group(t *testing.T, size int) (all []*subject, line string) {
	t.Helper()
	line = fmt.Sprintf("sentinel monitor m 127.0.0.1 %d 2\nsentinel bootstrap-expect %d", newInstance(t, 0).port, size)
	return groupOf(t, size, line), line
}

// groupOf is like group, but uses the given configuration lines.
func groupOf(t *testing.T, size int, line string) (all []*subject) {
	t.Helper()
	for range size {
		all = append(all, start(t, line))
	}
	for _, s := range all {
		for _, other := range all {
			s.introduce(other.port, other.MyID())
		}
	}
	for _, s := range all {
		s.await("SENTINEL QUORUM STATUS", fmt.Sprintf("%d sentinels have a vote", size))
	}
	return all
}

// introduce sends s a hello from the sentinel with the given port and id.
func (s *subject) introduce(port int, id string) {
	c := s.client()
	primary := strings.ReplaceAll(strings.Trim(say(c, "SENTINEL GET-PRIMARY-ADDR-BY-NAME m"), "[]"), " ", ",")
	c.Do("PUBLISH", monitor.HelloChannel, fmt.Sprintf("127.0.0.1,%d,%s,0,m,%s,0", port, id, primary))
}

// await waits until the reply to command contains text.
func (s *subject) await(command, text string) {
	s.t.Helper()
	c := s.client()
	testenv.Eventually(s.t, patience, command+" says "+text, func() bool {
		return strings.Contains(say(c, command), text)
	})
}

// shutDown ends a sentinel before the test does.
func (s *subject) shutDown() {
	_, _ = s.client().Call("SHUTDOWN") // SHUTDOWN has no reply.
	s.done <- <-s.done
}

// TestOperatorWaitsForGroup sends commands to a sentinel that sees enough sentinels for its quorum but has no group.
// The commands wait while a group could be forming. The admission controller's tests check the limit of that wait, in
// virtual time.
func TestOperatorWaitsForGroup(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"CKQUORUM", "FAILOVER"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			s := start(t, fmt.Sprintf("sentinel monitor m 127.0.0.1 %d 2", newInstance(t, 0).port))
			asked := time.Now()
			s.introduce(1, otherID) // That sentinel does not exist, but is not found down for 30 s.
			replies := s.client().all(slices.Repeat([]string{"SENTINEL " + command + " m"}, 100)...)
			if took := time.Since(asked); strings.Count(replies, "NO") < 100 || took < sentinel.FormingMax {
				t.Errorf("answered after %v: %.100s", took, replies)
			}
		})
	}
}

// TestQuorumRightAfterMeeting checks that, as in Valkey, CKQUORUM is OK as soon as two sentinels know each other. A
// stall of the test machine can outlast the command's wait for the group to form, so the test retries with a new pair.
func TestQuorumRightAfterMeeting(t *testing.T) {
	testenv.Eventually(t, patience, "the first CKQUORUM of a pair is OK", func() bool {
		line := fmt.Sprintf("sentinel monitor m 127.0.0.1 %d 2\nsentinel bootstrap-expect 2", newInstance(t, 0).port)
		a, b := start(t, line), start(t, line)
		defer a.shutDown()
		defer b.shutDown()
		b.introduce(a.port, a.MyID())
		a.introduce(b.port, b.MyID())
		got := say(a.client(), "SENTINEL CKQUORUM m")
		t.Log(got)
		return strings.HasPrefix(got, "OK 2 usable")
	})
}

// TestVotesSoFar checks that CKQUORUM warns when the group has too few voters to tolerate as many failures as the
// number of sentinels suggests.
func TestVotesSoFar(t *testing.T) {
	t.Parallel()
	all, _ := group(t, 2)
	s := all[0]
	s.await("SENTINEL CKQUORUM m", "OK 2 usable")
	if got := say(s.client(), "SENTINEL CKQUORUM m"); strings.Contains(got, "Votes so far") {
		t.Errorf("two sentinels with two votes: %s", got)
	}
	s.introduce(1, otherID)
	s.await("SENTINEL CKQUORUM m", "Votes so far: 2, so the group tolerates the loss of 0")
}

// TestRefoundingIsInHistory replaces two of three sentinels together. The survivor records its new group.
func TestRefoundingIsInHistory(t *testing.T) {
	t.Parallel()
	all, line := group(t, 3)
	all[1].shutDown()
	all[2].shutDown()
	for _, old := range all[1:] {
		startOn(t, vfs.OS{}, old.port, line)
	}
	all[0].await("SENTINEL HISTORY m", all[0].where()+" finds half of the voters or more replaced by empty sentinels")
}

// TestTemplateKeepsIdentity rewrites a member's configuration file without its myid. At the same address the sentinel
// keeps the id from its folder; at another address it treats the folder as a copy and takes a new id.
func TestTemplateKeepsIdentity(t *testing.T) {
	t.Parallel()
	all, line := group(t, 3)
	old := all[0]
	id, dir := old.MyID(), filepath.Dir(old.file)
	old.shutDown()
	copied := t.TempDir()
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	if got := startIn(t, vfs.OS{}, dir, old.port, line).MyID(); got != id {
		t.Errorf("with its own folder the sentinel is %s, and was %s", got, id)
	}
	if startIn(t, vfs.OS{}, copied, testenv.Port(t), line).MyID() == id {
		t.Error("a copy of the folder has passed the id on")
	}
}

// TestTemplateWithPinnedID checks that a sentinel can tell a configuration file generated from an operator's template
// from one that it saved itself, even if the template includes its myid.
func TestTemplateWithPinnedID(t *testing.T) {
	t.Parallel()
	all, line := group(t, 3)
	for i, state := range []string{"", "sentinel current-epoch 0"} {
		old := all[i]
		id := "sentinel myid " + old.MyID()
		old.shutDown()
		s := startIn(t, vfs.OS{}, filepath.Dir(old.file), old.port, line, id, state)
		if got, want := s.Templated(), state == ""; got != want {
			t.Errorf("with the state %q: templated is %t, want %t", state, got, want)
		}
	}
}

// TestCopiedLogIsDiscarded restarts members with their ids and logs. Only a new address together with other servers
// shows a copy.
func TestCopiedLogIsDiscarded(t *testing.T) {
	t.Parallel()
	all, line := group(t, 3)
	other := fmt.Sprintf("sentinel monitor m 127.0.0.1 %d 2", newInstance(t, 0).port)
	groupID := func(s *subject) string { return field(s.client().Do("SENTINEL", "QUORUM", "STATUS"), "group-id") }
	original := groupID(all[0])
	var ids []string
	for _, s := range all {
		s.await("SENTINEL HISTORY m", "127.0.0.1:"+strings.Fields(line)[4])
		ids = append(ids, "sentinel myid "+s.MyID())
	}
	for _, s := range all {
		s.shutDown()
	}
	for i, c := range []struct {
		name, line string
		port       int
		keeps      bool
	}{
		{"a sentinel that has moved", line, testenv.Port(t), true},
		{"an outdated template", other, all[1].port, true},
		{"a copy", other, testenv.Port(t), false},
	} {
		s := startIn(t, vfs.OS{}, filepath.Dir(all[i].file), c.port, c.line, ids[i])
		if got := groupID(s); (got == original) != c.keeps {
			t.Errorf("%s is in the group %q, and was in %q", c.name, got, original)
		}
		s.shutDown()
	}
}

// TestForceNeedsNoMajority runs FAILOVER FORCE with only one of three sentinels left.
func TestForceNeedsNoMajority(t *testing.T) {
	t.Parallel()
	primary := newInstance(t, 0)
	replica := newInstance(t, primary.port)
	primary.change(func(s *instanceState) { s.replicas = []int{replica.port} })
	all := groupOf(t, 3, fmt.Sprintf("sentinel monitor m 127.0.0.1 %d 2", primary.port))
	all[0].await("SENTINEL REPLICAS m", "master-link-status ok")
	all[1].shutDown()
	all[2].shutDown()
	all[0].await("SENTINEL QUORUM STATUS", "in-contact no")
	c := all[0].client()
	if reply := say(c, "SENTINEL FAILOVER m"); !strings.Contains(reply, "NOQUORUM") {
		t.Errorf("without FORCE: %s", reply)
	}
	if reply := say(c, "SENTINEL FAILOVER m FORCE"); reply != "OK" {
		t.Fatalf("with FORCE: %s", reply)
	}
	all[0].await("SENTINEL GET-PRIMARY-ADDR-BY-NAME m", strconv.Itoa(replica.port))
}

// TestUnknownHostIsNotAnnounced checks that a sentinel without any link announces no address. A bare port would replace
// the address at which the others have discovered it, and make them dial their own machine.
func TestUnknownHostIsNotAnnounced(t *testing.T) {
	t.Parallel()
	s := start(t, "")
	if status := say(s.client(), "SENTINEL QUORUM STATUS"); strings.Contains(status, fmt.Sprintf(":%d", s.port)) {
		t.Errorf("it claims an address: %s", status)
	}
}

// TestResetRightAfterALoss checks that RESET drops a member that died only a moment earlier.
func TestResetRightAfterALoss(t *testing.T) {
	t.Parallel()
	all, _ := group(t, 3)
	all[2].shutDown()
	say(all[0].client(), "SENTINEL RESET m")
	all[0].await("SENTINEL QUORUM STATUS", "2 sentinels have a vote")
}
