package engine_test

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

// do runs a command of a named client, and leaves the reply unread.
func do(s *enginetest.Server, name string, args ...string) {
	argv := make([][]byte, len(args))
	for i, a := range args {
		argv[i] = []byte(a)
	}
	s.Exec(s.Client(name), argv)
}

var kilobyte = strings.Repeat("v", 1000)

// holders are the ways in which a client makes the server keep memory. Each call adds about holderBytes.
var holders = map[string]func(s *enginetest.Server, name string){
	"a transaction": func(s *enginetest.Server, name string) {
		do(s, name, "MULTI")
		for range holderBytes / len(kilobyte) {
			do(s, name, "SET", "k", kilobyte)
		}
	},
	"a blocked command": func(s *enginetest.Server, name string) {
		do(s, name, "BLMOVE", "missing", strings.Repeat("k", holderBytes), "LEFT", "LEFT", "0")
	},
	"a wait for many keys": func(s *enginetest.Server, name string) {
		args := []string{"BLPOP"}
		for i := range holderBytes / 200 {
			args = append(args, name+":"+strconv.Itoa(i))
		}
		do(s, name, append(args, "0")...)
	},
	"an overwritten value": func(s *enginetest.Server, name string) {
		s.Do("SET", "big", strings.Repeat("v", holderBytes))
		do(s, name, "GET", "big")
		s.Do("DEL", "big")
	},
	"a long reply": func(s *enginetest.Server, name string) {
		s.Do("SET", "k", kilobyte)
		do(s, name, append([]string{"MGET"}, slices.Repeat([]string{"k"}, holderBytes/len(kilobyte))...)...)
	},
	"a query buffer": func(s *enginetest.Server, name string) { link(s, name).query = holderBytes },
}

const holderBytes = 512 << 10

// hold makes n new clients hold memory, and returns their names.
func hold(s *enginetest.Server, n int, how func(s *enginetest.Server, name string)) (names []string) {
	for i := range n {
		names = append(names, "holder"+strconv.Itoa(i))
	}
	withLinks(s, names...)
	for _, name := range names {
		how(s, name)
		endRound(s, name)
	}
	return names
}

// TestClientsTakeTheRoomOfEvictedKeys: what clients hold counts against maxmemory, and the pages that are resident for
// the data shrink by as much. Afterwards nothing of it is left.
func TestClientsTakeTheRoomOfEvictedKeys(t *testing.T) {
	const maxmemory, clients = 16 << 20, 16
	for kind, how := range holders {
		t.Run(kind, func(t *testing.T) {
			s := enginetest.New(t, families.All()...)
			s.Step("config", fmt.Sprintf("maxmemory %d\nmaxmemory-policy allkeys-random", maxmemory))
			value := kilobyte + kilobyte
			for i := range maxmemory / len(value) {
				s.Do("SET", strconv.Itoa(i), value)
			}
			idle := s.Engine.Memory.Clients()
			names := hold(s, clients, how)
			s.Do("PING")
			const held, tolerance = clients * holderBytes, 3 << 20
			if m := s.Store.Memory(); m.Resident-s.Store.Abandoned()+held > maxmemory+tolerance {
				t.Errorf("beside %d bytes of clients the data has %+v", held, m)
			}
			for _, name := range names {
				s.Engine.Lock()
				s.Engine.Disconnect(s.Client(name))
				s.Engine.Unlock()
			}
			s.Step("advance", "1ms") // Advancing the clock also drains the replies.
			if n := s.Engine.Memory.Clients(); n > idle || s.Store.Leased() != 0 {
				t.Errorf("clients still count %d bytes, and %d are leased", n, s.Store.Leased())
			}
		})
	}
}

// TestLargestClientsAreClosedBeforeTheLimit checks that near the process's memory limit only enough clients are closed
// to restore the margin, and none because of memory that the data uses.
func TestLargestClientsAreClosedBeforeTheLimit(t *testing.T) {
	for kind, how := range holders {
		for clients, closes := range map[int]bool{2: false, 16: true} {
			t.Run(fmt.Sprint(kind, clients), func(t *testing.T) {
				s := enginetest.New(t, families.All()...)
				withLinks(s, "c1", "protected")
				s.Step("run", "protected: CLIENT NO-EVICT ON")
				link(s, "protected").query = 2 * holderBytes
				hold(s, clients, how)
				s.Headroom.Limit(0)
				for range 3 { // The test leaves evicted clients connected; later checks must not evict more.
					s.Advance(time.Second)
				}
				n := int(s.Engine.Stats.EvictedClients)
				if n > 0 != closes || n >= clients || s.Client("c1").CloseASAP || s.Client("protected").CloseASAP {
					t.Errorf("%d of %d clients are closed", n, clients)
				}
			})
		}
	}
}

func TestTransactionWithoutMemoryIsRefused(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	s.Do("MULTI")
	s.Headroom.Limit(holderBytes)
	reply := "QUEUED"
	for i := 0; reply == "QUEUED" && i < 2*holderBytes/len(kilobyte); i++ {
		reply = s.Do("SET", "k", kilobyte)
	}
	if !strings.Contains(reply, "OOM") || s.Store.Leased() != 0 || !s.Engine.Front.ShortOfMemory() {
		t.Errorf("%s, with %d bytes leased", reply, s.Store.Leased())
	}
	if reply := s.Do("EXEC"); !strings.Contains(reply, "EXECABORT") {
		t.Error(reply)
	}
}

// TestTransactionWithoutRoomForItsEffectsIsRefused checks that EXEC is refused if there is no memory to buffer its
// writes for the AOF, and succeeds if nothing needs them buffered.
func TestTransactionWithoutRoomForItsEffectsIsRefused(t *testing.T) {
	for _, logged := range []bool{false, true} {
		s := enginetest.New(t, families.All()...)
		if logged {
			s.Engine.Effects.SetAOF(&leaseWatcher{s: s})
		}
		holders["a transaction"](s, "writer")
		s.Headroom.Limit(holderBytes / 2)
		do(s, "writer", "EXEC")
		refused := bytes.Contains(s.Client("writer").W.Joined(0), []byte("-EXECABORT"))
		if got := s.Do("DBSIZE"); refused != logged || strings.HasSuffix(got, "0") != logged {
			t.Errorf("logged %v: refused %v, DBSIZE %s", logged, refused, got)
		}
	}
}

// leaseWatcher receives propagated writes in place of the AOF. When the first one arrives, it records how much memory
// is borrowed from the store.
type leaseWatcher struct {
	s      *enginetest.Server
	wire   []byte
	leased int
}

func (w *leaseWatcher) Append(_ int, command []byte) {
	if w.wire == nil {
		w.leased = w.s.Store.Leased()
	}
	w.wire = append(w.wire, command...)
}

// TestTransactionIsHeldOnce checks that EXEC frees its queued commands as it stores their data, and propagates the
// writes as it goes, still as one transaction.
func TestTransactionIsHeldOnce(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	sink := &leaseWatcher{s: s}
	s.Engine.Effects.SetAOF(sink)
	want := resp.AppendCommand(nil, "MULTI")
	s.Do("MULTI")
	for i := range 4000 {
		size := [...]int{0, 10, 127, 128, 1000, 1000, 1000, 5000}[i%8]
		if i%1000 == 999 {
			size = 100_000
		}
		args := []string{"SET", strconv.Itoa(i), strings.Repeat(string(rune('a'+i%26)), size)}
		s.Do(args...)
		want = resp.AppendCommand(want, args...)
	}
	queued := s.Store.Leased()
	s.Do("EXEC")
	if want = resp.AppendCommand(want, "EXEC"); !bytes.Equal(sink.wire, want) {
		t.Errorf("the effects have %d bytes, and differ from the %d of the transaction", len(sink.wire), len(want))
	}
	if sink.leased < queued/2 || queued < len(want)/2 {
		t.Errorf("of %d bytes %d were leased, and %d still at the first effect", len(want), queued, sink.leased)
	}
	if m := s.Store.Memory(); m.Resident > m.Used+queued/2 {
		t.Errorf("after a queue of %d bytes: %+v", queued, m)
	}
}

// TestPostponedArgumentsOutliveTheirWaits checks that a command's arguments survive several waits, and are freed once
// it has run.
func TestPostponedArgumentsOutliveTheirWaits(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	value := strings.Repeat("v", holderBytes)
	s.Do("CLIENT", "PAUSE", "1000", "WRITE")
	do(s, "writer", "SET", "k", value)
	s.Engine.Pauses.Recheck() // The command is admitted again, and postponed again.
	s.Advance(time.Millisecond)
	if n := s.Store.Leased(); n != holderBytes+4<<10 {
		t.Errorf("%d bytes are leased during the pause", n)
	}
	s.Advance(2 * time.Second)
	if got := s.Do("GET", "k"); got != strconv.Quote(value) || s.Store.Leased() != 0 {
		t.Errorf("%.20s, with %d bytes leased", got, s.Store.Leased())
	}
}

// TestUnreadRepliesAreStowed checks that unread replies move off the Go heap, and stay in order with the values that
// are sent from the store.
func TestUnreadRepliesAreStowed(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	withLinks(s, "reader")
	s.Do("SET", "short", kilobyte)
	s.Do("SET", "lent", strings.Repeat("l", resp.SharedMin))
	for range 10 {
		do(s, "reader", "GET", "short")
		do(s, "reader", "GET", "lent")
	}
	c, front := s.Client("reader"), &s.Engine.Front
	want := slices.Clone(c.W.Joined(0))
	if front.Stow(c) {
		t.Error("the replies of a client that reads are stowed")
	}
	link(s, "reader").unsent.Bytes = 1 << 20
	if !front.Stow(c) || len(c.W.Buf) != 0 || s.Store.Leased() == 0 || !bytes.Equal(c.W.Joined(0), want) {
		t.Errorf("%d bytes are left in the buffer, and %d leased", len(c.W.Buf), s.Store.Leased())
	}
	if last := c.W.Shared[len(c.W.Shared)-1]; last.Done == nil {
		t.Error("the memory is freed before its last byte is sent")
	}
}
