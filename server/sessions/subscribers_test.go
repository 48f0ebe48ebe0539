package sessions_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/protocol/keep"
)

// channels returns count names, each behind a space.
func channels(first, count int) string {
	var b strings.Builder
	for i := range count {
		fmt.Fprintf(&b, " c%d", first+i)
	}
	return b.String()
}

func pick[T any](dice *rand.Rand, choices ...T) T { return choices[dice.IntN(len(choices))] }

// randomRequests returns a short pipeline. It need not be valid: under RESP2, a subscriber gets many errors.
func randomRequests(dice *rand.Rand) string {
	const names = 400
	kind, one := pick(dice, "", "P", "S"), channels(dice.IntN(names), 1)
	some := channels(dice.IntN(names), pick(dice, 1, 1, 3, 70, 250))
	switch dice.IntN(12) {
	case 0, 1, 2, 3:
		return kind + "SUBSCRIBE" + some + pick(dice, "", "; INCR n")
	case 4, 5:
		return kind + "UNSUBSCRIBE" + some + pick(dice, "", "; INCR n")
	case 6:
		return pick(dice, kind+"UNSUBSCRIBE", "UNSUBSCRIBE; PUNSUBSCRIBE; SUNSUBSCRIBE", "RESET", "RESET; HELLO 3")
	case 7:
		return "MULTI; " + kind + "SUBSCRIBE" + some + "; INCR n" + pick(dice, "", "; EXEC")
	case 8:
		return pick(dice, "SELECT 0", "SELECT 1", "EXEC", "DISCARD")
	}
	return pick(dice, "", "S") + "PUBLISH" + one + " text"
}

// awaitRun waits until n has run all requests of k, whose front port reads nothing meanwhile.
func (n *node) awaitRun(k *kept) {
	hasRun := func(cl *session.Client) bool { return cl.Kept != nil && cl.Kept.RequestEnd == uint64(len(k.sent)) }
	n.await("the requests run", func() bool {
		return slices.ContainsFunc(slices.Collect(n.Engine.Front.Clients.All), hasRun)
	})
}

var clientID = regexp.MustCompile(`id\r\n:\d+`)

// TestSubscriberCannotTellAFailover sends the same random requests to a session that goes from one failure to the next,
// and to one that stays on a healthy server. Their output must be equal to the byte.
func TestSubscriberCannotTellAFailover(t *testing.T) {
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			dice, n := rand.New(rand.NewPCG(seed, 0)), newNode(t).serve()
			k, twin := n.connect(), newNode(t).serve().connect()
			send := func(pipeline string) {
				twin.send(pipeline).awaitAnswers()
				n.awaitRun(k.send(pipeline))
			}
			work := func() {
				for range dice.IntN(5) {
					send(randomRequests(dice))
				}
			}
			send(pick(dice, "HELLO 2", "HELLO 3", "HELLO 3"))
			for range 6 {
				work()
				k.awaitAnswers()
				if dice.IntN(3) > 0 {
					k.confirm()
				}
				work()
				work()
				n = n.failAtRandom(dice, work)
				says(t, k.moveTo(n), keep.OK)
			}
			send("EXEC; UNSUBSCRIBE; PUNSUBSCRIBE; SUNSUBSCRIBE; INCR n")
			k.awaitAnswers()
			got, want := clientID.ReplaceAll(k.replies, nil), clientID.ReplaceAll(twin.replies, nil)
			same := 0
			for same < min(len(got), len(want)) && got[same] == want[same] {
				same++
			}
			if !bytes.Equal(got, want) {
				from := max(same-60, 0)
				t.Errorf("from byte %d the output is\n%.200q, want\n%.200q", from, got[from:], want[from:])
			}
		})
	}
}

// failAtRandom returns the server on which sessions continue. It may call work for requests that are then in flight.
func (n *node) failAtRandom(dice *rand.Rand, work func()) *node {
	switch dice.IntN(4) {
	case 0: // Only the link breaks.
		return n
	case 1: // The successor fails too, before the session has reached it.
		return n.replica().promote(keep.SlowRequest{}).replica().promote(keep.SlowRequest{})
	}
	n.batch(func() { n.lags = true })
	work()
	next := n.replica()
	work()
	return next.promote(keep.SlowRequest{})
}

// TestAChangeCostsTheSameWithManyChannels counts the bytes for the front port and the replicas. No recovery point is
// confirmed, as in a long pipeline.
func TestAChangeCostsTheSameWithManyChannels(t *testing.T) {
	const changes, changeBytesMax = 200, 1 << 10
	n := newNode(t).serve()
	k := n.connect()
	k.send("HELLO 3; SUBSCRIBE" + channels(changes, 2000) + "; INCR n").awaitAnswers()
	sent := func() (total int) {
		n.batch(func() { total = n.outOfBandBytes + k.stream.received })
		return total
	}
	before := sent()
	for i := range changes {
		k.send(fmt.Sprintf("SUBSCRIBE c%d; SELECT %d; INCR n", i, i%2)).awaitAnswers()
		if !k.frames.Progress.Flags.Has(keep.CrashProtected) {
			t.Fatalf("change %d has no recovery point: %s", i, k.frames.Obstacle)
		}
	}
	if each := (sent() - before) / changes; each > changeBytesMax {
		t.Errorf("a change costs %d bytes", each)
	}
}

func TestSubscriptionsContinueUnderALoginThatMayHaveThem(t *testing.T) {
	many := "SUBSCRIBE" + channels(0, 99)
	for name, pipeline := range map[string]string{
		"an earlier login":   "AUTH wide pw; " + many + " other; INCR n; AUTH narrow pw",
		"a login in between": "AUTH narrow pw; " + many + "; INCR n; AUTH wide pw; SUBSCRIBE other; AUTH narrow pw",
		"a channel given up": "AUTH wide pw; " + many + " c99 other; INCR n; UNSUBSCRIBE other; AUTH narrow pw",
	} {
		t.Run(name, func(t *testing.T) {
			withUsers := func(n *node) *node {
				for user, rule := range map[string]string{"wide": "&*", "narrow": "&c*", "default": "resetchannels"} {
					must(t, n.Engine.Front.SetUser(user, []string{"on", "nopass", "+@all", "~*", rule}))
				}
				return n
			}
			n := withUsers(newNode(t)).serve()
			k := n.connect()
			k.send("HELLO 3; " + pipeline).awaitAnswers()
			k.replies = nil
			says(t, k.moveTo(withUsers(n.replica()).promote(keep.SlowRequest{})), keep.OK)
			k.send("ACL WHOAMI; SUBSCRIBE c").gets("$6 narrow >3 $9 subscribe $1 c :101")
		})
	}
}

func TestOldFrontPortGetsNothingNew(t *testing.T) {
	n, k := newNode(t).serve(), &kept{t: t, isOld: true}
	says(t, k.greet(n, keep.New, keep.Terms{}), keep.OK)
	var frames bytes.Buffer
	k.in = bufio.NewReader(io.TeeReader(k.in, &frames))
	k.send("HELLO 3; SUBSCRIBE" + channels(0, 100)).awaitAnswers()
	says(t, frames.String(), "*101\r\n$9\r\nsubscribe\r\n")
	k.send("MONITOR").awaitAnswers()
	if k.frames.Obstacle != nil {
		t.Errorf("it is sent %q", k.frames.Obstacle)
	}
}

func TestFrontPortLearnsTheObstacle(t *testing.T) {
	k := newNode(t).serve().connect()
	k.send("MONITOR").awaitAnswers()
	says(t, string(k.frames.Obstacle), "MONITOR")
	k.send("RESET").awaitAnswers()
	if k.frames.Obstacle != nil {
		t.Errorf("%q outlasts RESET", k.frames.Obstacle)
	}
	k.send("SCRIPT DEBUG YES").awaitAnswers()
	says(t, string(k.frames.Obstacle), "SCRIPT DEBUG")
}

func TestStateDoesNotCountForTheOutputLimit(t *testing.T) {
	const requests, names = 40, 100
	n := newNode(t).serve()
	k := n.connect()
	for i := range requests {
		k.send("SUBSCRIBE" + channels(i*names, names)).awaitAnswers()
	}
	k.replies = nil
	next := n.replica().promote(keep.SlowRequest{})
	next.batch(func() { next.Config.ClientOutputBufferLimit[configs.OutputPubsub].Hard = 1 << 10 })
	says(t, k.moveTo(next), keep.OK)
	k.send("PING").gets("*2 $4 pong")
}

func TestLastUnsubscribeReleasesNoUncommittedMessage(t *testing.T) {
	n := newNode(t).serve()
	k := n.connect()
	k.send("SUBSCRIBE c").gets("*3 $9 subscribe $1 c :1")
	next := n.replica()
	n.batch(func() {
		n.lags = true
		n.beforeCommand = func() {
			n.Engine.Front.Publish([]byte("c"), []byte("lost"))
			n.Append(-1, resp.AppendCommand(nil, "PUBLISH", "c", "lost"))
		}
	})
	k.send("UNSUBSCRIBE").receive(func() bool { return bytes.Contains(k.replies, []byte("unsubscribe")) })
	says(t, k.moveTo(next.promote(keep.SlowRequest{})), keep.OK)
	k.gets("*3 $11 unsubscribe $1 c :0")
}

func TestJournalWaitsForManySubscriptions(t *testing.T) {
	n := newNode(t).serve()
	k := n.connect()
	k.send("SUBSCRIBE" + channels(0, 2*keep.NamesPerRequestMax)).awaitAnswers()
	next := n.replica()
	next.keeper.Expect(nil)
	next.promote(keep.SlowRequest{}).pass(9 * time.Second)
	says(t, k.moveTo(next), keep.OK)
	for _, isKept := range []bool{true, false} {
		next.pass(9 * time.Second)
		next.batch(func() {
			if got := next.Engine.Front.PubSub.Journal != nil; got != isKept {
				t.Errorf("the journal is kept: %v", got)
			}
		})
	}
}
