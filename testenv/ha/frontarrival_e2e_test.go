//go:build e2e

package ha_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
)

// otherLowKey is in the same shard as lowKey, but in another slot.
const otherLowKey = "f"

func TestSessionArrivesWhateverItsSlots(t *testing.T) {
	t.Parallel()
	for name, replace := range map[string]func(*testing.T, *ha.Fleet, *ha.Node){
		"crash": func(t *testing.T, f *ha.Fleet, primary *ha.Node) { t.Helper(); f.Crash(t, primary) },
		"hand-over": func(t *testing.T, f *ha.Fleet, primary *ha.Node) {
			t.Helper()
			says(t, f.Sentinels[0], "OK", "SENTINEL", "FAILOVER", ha.Name, "COORDINATED")
			says(t, primary, "role:slave", "INFO", "replication")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := ha.StartStrictCluster(t, ha.Options{Shipped: true, NoFront: true}, 2)
			s := startClusterFront(t, c.Shards[0], reservePorts(t))
			s.leadsTo(c.Shards...)
			connect := func() talk { return talk{testenv.Connect(t, s.at(0).Addr), t} }
			subscriber, transaction := connect(), connect()
			const movedKey = "c"
			channels := []string{lowKey, otherLowKey}
			for _, channel := range channels {
				subscriber.play("SSUBSCRIBE " + channel + " => ssubscribe")
			}
			transaction.play("MULTI => OK", "INCR "+movedKey+" => QUEUED")
			source, target, n := c.Shards[0].Settle(t), c.Shards[1].Settle(t), slot.Of([]byte(movedKey))
			moved := slot.Range{First: n, Last: n}
			noError(t, ha.BeginMove(source, target, moved))
			noError(t, ha.AwaitMove(t.Context(), source, target, moved))

			replace(t, c.Shards[0], source)
			for _, channel := range channels {
				if _, err := ha.Ask(s.at(0), testenv.Patience, "SPUBLISH", channel, "once"); err != nil {
					t.Fatal(err)
				}
				subscriber.play("=> [smessage " + channel + " once]")
			}
			transaction.play(fmt.Sprintf("EXEC => MOVED %d %s", n, s.at(1).Addr))
		})
	}
}

// A crash can take the sunsubscribe of a move with it, so that the session arrives with a channel of another shard.
func TestArrivingSessionIsToldOfEachChannelThatHasMoved(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{Shipped: true, NoFront: true}, 2)
	s := startClusterFront(t, c.Shards[0], reservePorts(t))
	s.leadsTo(c.Shards...)
	subscriber := talk{testenv.Connect(t, s.at(0).Addr), t}
	moved := []string{lowKey, "{" + lowKey + "}2", "{" + lowKey + "}3", "{" + lowKey + "}4"}
	for _, channel := range append([]string{otherLowKey}, moved...) {
		subscriber.play("SSUBSCRIBE " + channel + " => ssubscribe")
	}
	source, target := c.Shards[0].Settle(t), c.Shards[1].Settle(t)

	noError(t, syscall.Kill(s.PID(), syscall.SIGSTOP))
	fill := strings.Repeat("x", 1<<20) // These messages fill the sockets, so the sunsubscribe stays with the server.
	const messages = 12
	for range messages {
		wantReply(t, source, "1", "SPUBLISH", lowKey, fill)
	}
	noError(t, ha.BeginMove(source, target, lowSlot))
	noError(t, ha.AwaitMove(t.Context(), source, target, lowSlot))
	c.Shards[0].Crash(t, source)
	noError(t, syscall.Kill(s.PID(), syscall.SIGCONT))

	for range messages {
		subscriber.play("=> [smessage " + lowKey + " x")
	}
	for i, channel := range moved {
		subscriber.play(fmt.Sprintf("=> [sunsubscribe %s %d]", channel, len(moved)-i))
	}
	wantReply(t, s.at(0), "["+otherLowKey+"]", "PUBSUB", "SHARDCHANNELS")
	wantReply(t, s.at(0), "1", "SPUBLISH", otherLowKey, "once")
	subscriber.play("=> [smessage " + otherLowKey + " once]")
}
