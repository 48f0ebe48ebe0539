package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

// fakeLink is a connection whose peer reads nothing.
type fakeLink struct {
	unsent   resp.Unsent
	query    int
	traffic  uint64
	notified int
	addr     string
	isCutOff bool
	isBack   bool
}

func (l *fakeLink) Notify()                            { l.notified++ }
func (l *fakeLink) Unsent() resp.Unsent                { return l.unsent }
func (l *fakeLink) QueryBuffer() (used, size int)      { return l.query, l.query }
func (l *fakeLink) Traffic() uint64                    { return l.traffic }
func (l *fakeLink) FD() int                            { return 7 }
func (l *fakeLink) Remote() string                     { return l.addr }
func (l *fakeLink) Local() string                      { return "127.0.0.1:6379" }
func (l *fakeLink) IsSilent() bool                     { return l.isCutOff && !l.isBack }
func (l *fakeLink) IsCutOff() bool                     { return l.isCutOff }
func (l *fakeLink) IsUnix() bool                       { return false }
func link(s *enginetest.Server, name string) *fakeLink { return s.Client(name).Link.(*fakeLink) }

// withLinks gives each named client a fakeLink, and sets its CLIENT SETNAME to that name.
func withLinks(s *enginetest.Server, names ...string) {
	for i, name := range names {
		c := s.Client(name)
		c.Link = &fakeLink{addr: fmt.Sprintf("10.0.0.%d:1000", i+1)}
		s.Step("run", name+": CLIENT SETNAME "+name)
	}
}

// endRound does what the network layer does for the named clients after the event loop has run a batch of requests.
func endRound(s *enginetest.Server, names ...string) {
	s.Engine.Lock()
	defer s.Engine.Unlock()
	s.Engine.Begin(s.Now())
	for _, name := range names {
		s.Engine.Front.AccountClient(s.Client(name))
	}
	s.Engine.After()
}

func alive(s *enginetest.Server) string {
	var names []string
	for c := range s.Engine.Front.Clients.All {
		names = append(names, c.Name)
	}
	return strings.Join(names, " ")
}

func TestLargestClientsAreEvictedFirst(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	withLinks(s, "small", "large", "kept", "middle", "c1")
	link(s, "small").query = 100 << 10
	link(s, "middle").query = 1 << 20
	link(s, "large").query = 2 << 20
	link(s, "kept").query = 3 << 20
	s.Step("run", "kept: CLIENT NO-EVICT ON")
	s.Step("config", "maxmemory-clients 4mb")
	endRound(s, "small", "middle", "large", "kept", "c1")
	if got := alive(s); got != "small kept c1" {
		t.Errorf("%s are left", got)
	}
	if n := s.Engine.Stats.EvictedClients; n != 2 {
		t.Errorf("%d evictions are counted", n)
	}
	if n := s.Engine.Front.ClientMemory(); n > 4<<20 {
		t.Errorf("clients hold %d bytes", n)
	}
	// Even the lowest limit spares a small client, so that it can be raised again.
	s.Step("run", "kept: CLIENT NO-EVICT OFF")
	s.Step("config", "maxmemory-clients 1")
	endRound(s, "small", "kept", "c1")
	if got := alive(s); got != "small c1" && got != "c1" {
		t.Errorf("%s are left", got)
	}
}

func TestSmallClientsStayBesideOneThatFillsTheLimit(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	withLinks(s, "kept", "large", "c1")
	link(s, "kept").query = 5 << 20
	link(s, "large").query = 200 << 10
	s.Step("run", "kept: CLIENT NO-EVICT ON")
	s.Step("config", "maxmemory-clients 4mb")
	endRound(s, "kept", "large", "c1")
	if got := alive(s); got != "kept c1" {
		t.Errorf("%s are left", got)
	}
}

// TestClientsAreNotEvictedForWhatTheyHaveRead checks that maxmemory-clients does not count replies that have been read.
// The clients take turns, and each reads its reply before the next sends a command.
func TestClientsAreNotEvictedForWhatTheyHaveRead(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	names := []string{"a", "b", "c", "d", "e"}
	withLinks(s, names...)
	s.Step("config", "maxmemory-clients 1mb")
	for _, name := range names {
		link(s, name).unsent.Bytes, link(s, name).query = 400<<10, 400<<10
		endRound(s, name)
		link(s, name).unsent.Bytes, link(s, name).query = 0, 0
	}
	if got := alive(s); got != "a b c d e" {
		t.Errorf("%s are left", got)
	}
}

func TestIdleClientGivesUpItsBuffer(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	withLinks(s, "subscriber")
	c := s.Client("subscriber")
	c.W.Buf = make([]byte, 0, 16<<10)
	for range 10 {
		s.Advance(time.Second)
	}
	if cap(c.W.Buf) > c.Memory {
		t.Errorf("a buffer of %d bytes is counted as %d", cap(c.W.Buf), c.Memory)
	}
}

func TestEvictionLimitIsAShareOfMaxmemory(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	withLinks(s, "a", "b")
	s.Step("config", "maxmemory 100mb\nmaxmemory-clients 1%")
	link(s, "a").query = 900 << 10
	endRound(s, "a", "b")
	if got := alive(s); got != "a b" {
		t.Errorf("%s are left", got)
	}
	link(s, "a").query = 1 << 20
	endRound(s, "a", "b")
	if got := alive(s); got != "b" {
		t.Errorf("%s are left", got)
	}
}

// TestMemoryIsNotCountedTwice checks that total client memory stays the sum of each client's as clients come and go.
func TestMemoryIsNotCountedTwice(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	names := []string{"a", "b", "c"}
	withLinks(s, names...)
	for i, name := range names {
		link(s, name).query = i << 16
		s.Step("run", name+": WATCH k1 k2\n"+name+": SUBSCRIBE x y")
	}
	endRound(s, names...)
	endRound(s, names...)
	sum := 0
	for c := range s.Engine.Front.Clients.All {
		sum += c.Memory
	}
	if got := s.Engine.Front.ClientMemory(); got != sum || sum < 3<<16 {
		t.Errorf("%d bytes in all, each together %d", got, sum)
	}
	for _, name := range names {
		s.Engine.Front.Kill(s.Client(name))
		s.Engine.Disconnect(s.Client(name)) // Closing the link calls Disconnect too.
		endRound(s, name)
	}
	if got := s.Engine.Front.ClientMemory(); got != 0 {
		t.Errorf("%d bytes are left", got)
	}
	if clients, keys := s.Engine.Watches.Counts(); clients+keys+s.Engine.Front.PubSub.Clients != 0 {
		t.Errorf("%d clients watch, %d keys are watched, %d are subscribed", clients, keys, s.Engine.Front.PubSub.Clients)
	}
}

func TestHardAndSoftOutputLimit(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	s.Step("config", "client-output-buffer-limit normal 2mb 1mb 3")
	withLinks(s, "hard", "soft", "slow")
	s.Engine.Front.SetReplyResizing(false)
	reply := s.Client("hard").ReplyCapacity // What fits in the client's reply buffer does not count against the limit.
	link(s, "hard").unsent.Bytes = 2<<20 + reply
	link(s, "soft").unsent.Bytes = 1<<20 + reply
	link(s, "slow").unsent.Bytes = 1<<20 + reply - 1
	endRound(s, "hard", "soft", "slow")
	closed := func() (out string) {
		for _, name := range []string{"hard", "soft", "slow"} {
			if s.Client(name).CloseASAP {
				out += name + " "
			}
		}
		return out
	}
	if got := closed(); got != "hard " {
		t.Fatalf("at once: %s", got)
	}
	s.Advance(3 * time.Second)
	if got := closed(); got != "hard " {
		t.Fatalf("after 3 s: %s", got)
	}
	for range 5 { // Without traffic, it is the tick that enforces the soft limit.
		s.Advance(time.Second)
	}
	if got := closed(); got != "hard soft " {
		t.Fatalf("after 8 s: %s", got)
	}
	// A client that drops below the soft limit in between starts its grace period anew.
	link(s, "slow").unsent.Bytes++
	endRound(s, "slow")
	s.Advance(2 * time.Second)
	link(s, "slow").unsent.Bytes--
	endRound(s, "slow")
	link(s, "slow").unsent.Bytes++
	endRound(s, "slow")
	s.Advance(2 * time.Second)
	endRound(s, "slow")
	if got := closed(); got != "hard soft " {
		t.Fatalf("with a pause: %s", got)
	}
}

// TestTrafficIsNoIdleness checks that the idle timeout spares a client that is slowly sending a large request or
// reading a large reply, and counts from the latest reply.
func TestTrafficIsNoIdleness(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	withLinks(s, "sends", "reads", "stuck", "idle", "answered")
	s.Step("run", "idle: CONFIG SET timeout 3")
	link(s, "sends").query = 1 << 20
	link(s, "reads").unsent = resp.Unsent{Offered: 1 << 20}
	*link(s, "stuck") = fakeLink{query: 100, traffic: 100}
	s.Step("run", "answered: BLPOP list 7")
	pass := func(seconds int) {
		for range seconds {
			link(s, "sends").traffic++
			link(s, "reads").traffic++
			s.Step("advance", "1s")
			endRound(s)
		}
	}
	open := func(want string) {
		t.Helper()
		var names []string
		for c := range s.Engine.Front.Clients.All {
			if !c.CloseASAP {
				names = append(names, c.Name)
			}
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("open are %q, not %q", got, want)
		}
	}
	pass(6)
	s.Sleep(time.Second)
	endRound(s)
	s.Engine.Front.Replied(s.Client("answered"), len("*-1\r\n"))
	pass(2)
	open("sends reads answered")
	s.Step("advance", "5s")
	open("")
}

func TestReplyBufferFollowsItsUse(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	withLinks(s, "a")
	c := s.Client("a")
	if c.ReplyCapacity != 16<<10 {
		t.Errorf("a new client's is %d", c.ReplyCapacity)
	}
	s.Engine.Front.Replied(c, 5)
	// The buffer's recorded peak is forgotten after five seconds, so twelve are enough for it to shrink.
	for range 12 {
		s.Advance(time.Second)
	}
	if c.ReplyCapacity != 1<<10 {
		t.Errorf("an idle client's is %d", c.ReplyCapacity)
	}
	for range 6 {
		s.Engine.Front.Replied(c, 100<<10)
		s.Advance(100 * time.Millisecond)
	}
	if c.ReplyCapacity != 16<<10 || c.ReplyPeak != 16<<10 {
		t.Errorf("a busy client's is %d, its peak %d", c.ReplyCapacity, c.ReplyPeak)
	}
	s.Engine.Front.SetReplyResizing(false)
	for range 12 {
		s.Advance(time.Second)
	}
	if c.ReplyCapacity != 16<<10 {
		t.Errorf("it changed to %d", c.ReplyCapacity)
	}
}

func TestDescribeClient(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	withLinks(s, "a")
	c := s.Client("a")
	link(s, "a").unsent.Bytes = 20 << 10
	link(s, "a").query = 100
	s.Step("run", "a: SELECT 3\na: WATCH k\na: MULTI\na: SET k v\na: CLIENT NO-TOUCH on")
	got := string(s.Engine.Front.DescribeClient(nil, c))
	for _, want := range []string{
		"id=1 addr=10.0.0.1:1000 laddr=127.0.0.1:6379 fd=7 name=a age=0 idle=0 flags=x capa= db=3 sub=0 psub=0 ",
		" ssub=0 multi=2 watch=1 qbuf=100 qbuf-free=0 ", " rbs=16384 ", " obl=16384 oll=1 omem=4096 ",
		" events=rw cmd=client|no-touch user=default redir=-1 resp=2 lib-name= lib-ver= ",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in %s", want, got)
		}
	}
	s.Config.HideUserDataFromLog = true
	if got := s.Engine.Front.ClientForLog(c); !strings.Contains(got, " name=*redacted* ") ||
		!strings.Contains(got, " user=*redacted* ") {
		t.Errorf("the log shows %s", got)
	}
	// After its first transaction, a client outside MULTI shows multi=0 rather than multi=-1.
	s.Step("run", "a: DISCARD")
	if got := string(s.Engine.Front.DescribeClient(nil, c)); !strings.Contains(got, " multi=0 watch=0 ") {
		t.Errorf("after DISCARD: %s", got)
	}
	for last, shown := range map[string]string{
		"NOSUCH": "NULL", "CLIENT nosuch": "NULL", "CLIENT": "client", "GET": "get", "CLIENT ID": "client|id",
	} {
		s.Step("run", "a: "+last)
		if got := string(s.Engine.Front.DescribeClient(nil, c)); !strings.Contains(got, " cmd="+shown+" ") {
			t.Errorf("after %s: %s", last, got)
		}
	}
	if got := string(s.Engine.Front.DescribeClient(nil, s.Client("b"))); !strings.Contains(got, " multi=-1 watch=0 ") {
		t.Errorf("a new client: %s", got)
	}
}

func TestClientFlags(t *testing.T) {
	c := &session.Client{}
	if !session.HasClientFlag(c, 'N') {
		t.Error("a plain client has a flag")
	}
	c.IsMonitor = true
	c.NoEvict = true
	c.DirtyCAS = true
	for i := range len(session.ClientFlagLetters) {
		letter := session.ClientFlagLetters[i]
		if want := strings.IndexByte("OSed", letter) >= 0; session.HasClientFlag(c, letter) != want {
			t.Errorf("%c is %t", letter, !want)
		}
	}
}

func TestClientThatIsCutOffTakesNoElementAndKeepsItsPlace(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	withLinks(s, "far", "near", "reader")
	s.Step("run", "far: BLPOP q 0\nnear: BLPOP q 0\nreader: XREAD BLOCK 0 STREAMS s $")
	link(s, "far").isCutOff, link(s, "reader").isCutOff = true, true
	s.Step("run", "RPUSH q a b\nXADD s * f v")
	for name, want := range map[string]bool{"far": true, "near": false, "reader": false} {
		if waits := s.Client(name).Block != nil; waits != want {
			t.Errorf("%s waits: %v", name, waits)
		}
	}
	link(s, "far").isCutOff = false
	s.Step("advance", "1s")
	endRound(s)
	if s.Client("far").Block != nil {
		t.Error("the client that has returned does not get the element that is left")
	}
}

func TestBeingCutOffIsNoIdleness(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	withLinks(s, "far", "near")
	far, near := s.Client("far"), s.Client("near")
	link(s, "far").isCutOff, far.Kept = true, new(session.Kept)
	s.Step("config", "timeout 3")
	for range 10 {
		s.Advance(time.Second)
	}
	if far.CloseASAP || !near.CloseASAP {
		t.Errorf("closed: the one that is cut off %v, the idle one %v", far.CloseASAP, near.CloseASAP)
	}
}
