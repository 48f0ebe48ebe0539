package monitor

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
)

func TestLimits(t *testing.T) {
	m := New(Config{ID: "S1"}, time.Second)
	w := m.watch(Settings{Name: "m", Addr: ledger.Addr{Host: "10.0.0.1", Port: 6379}, Quorum: 1})
	for n := range replicasMax + 1 {
		w.discover(fmt.Sprintf("ip=10.1.%d.%d,port=6379,state=online", n/250, n%250))
	}
	if len(w.replicas) != replicasMax {
		t.Errorf("%d replicas are known, the limit is %d", len(w.replicas), replicasMax)
	}
	w.m.global.ResolveHostnames, w.replicas = true, nil
	host := strings.Repeat("h", hosts.BytesMax+1)
	w.discover("ip=" + host + ",port=6379,state=online")
	m.heard(HelloHeard{Payload: host + ",26379,S2,0,m,10.0.0.1,6379,0"})
	m.heard(HelloHeard{Payload: "10.0.0.9,26379," + strings.Repeat("i", nameBytesMax+1) + ",0,m,10.0.0.1,6379,0"})
	if len(w.replicas)+len(w.sentinels) != 0 {
		t.Error("a name is longer than any that there is")
	}
	for n := range sentinelsMax + 1 {
		w.meet(fmt.Sprintf("id%d", n), ledger.Addr{Host: fmt.Sprintf("10.2.%d.%d", n/250, n%250), Port: 26379})
	}
	if len(w.sentinels) != sentinelsMax {
		t.Errorf("%d sentinels are known, the limit is %d", len(w.sentinels), sentinelsMax)
	}
	answered, unheard := w.sentinels[0], w.sentinels[1]
	answered.link.proven = answered.addr
	if w.meet("late", ledger.Addr{Host: "10.3.0.1", Port: 26379}) == nil || len(w.sentinels) != sentinelsMax ||
		w.sentinel(answered.runID) == nil || w.sentinel(unheard.runID) != nil {
		t.Error("a new sentinel does not take the room of the oldest that never answered")
	}
	m.agreed["m"] = &ledger.Primary{Ref: ledger.Ref{Name: "m"}, Addr: w.primary.addr, Watchers: []string{"S1"}}
	w.primary.replID = strings.Repeat("h", ledger.LineageBytesMax+1)
	if w.hear(w.primary); w.heard != "" {
		t.Error("a history has a longer name than the group takes")
	}
	if w.primary.info(strings.Repeat("x", infoBytesMax+1), m.now); len(w.primary.infoText) != infoBytesMax {
		t.Errorf("%d bytes of INFO are kept", len(w.primary.infoText))
	}
	long := WatchPrimary{Name: strings.Repeat("n", nameBytesMax), Addr: ledger.Addr{Host: "h", Port: 1}, Quorum: 1}
	if err := m.begin(long); err != nil {
		t.Errorf("a name of the longest length: %v", err)
	}
	long.Name += "n"
	if err := m.begin(long); !errors.Is(err, ErrBadValue) {
		t.Errorf("a name that is too long: %v", err)
	}
}

// TestKnownBytes holds that the bytes which the file has for instances are counted, bounded, and given back.
func TestKnownBytes(t *testing.T) {
	m := New(Config{ID: "S1"}, time.Second)
	watch := func(name string) *watched {
		return m.watch(Settings{Name: name, Addr: ledger.Addr{Host: "10.0.0.1", Port: 6379}, Quorum: 1})
	}
	w := watch("m")
	for n := range 5 {
		w.discover(fmt.Sprintf("ip=10.1.0.%d,port=6379,state=online", n))
		m.heard(HelloHeard{Payload: fmt.Sprintf("10.2.0.%d,26379,S%d,0,m,10.0.0.1,6379,0", n, n+2)})
	}
	w.switchTo(ledger.Addr{Host: "10.1.0.3", Port: 6379})
	w.switchTo(ledger.Addr{Host: "10.1.0.99", Port: 6379})
	if want := (len(w.replicas) + len(w.sentinels) + 1) * w.lineBytes(); m.known != want || len(w.replicas) != 6 {
		t.Errorf("%d bytes are counted for %d replicas, not %d", m.known, len(w.replicas), want)
	}
	if w.reset(); m.known != w.lineBytes() {
		t.Errorf("%d bytes are counted after a reset", m.known)
	}
	if err := m.remove("m"); err != nil || m.known != 0 {
		t.Errorf("%d bytes are counted when nothing is watched, %v", m.known, err)
	}
	for w = watch("m0"); !w.full(); w = watch(fmt.Sprintf("m%d", len(m.primaries))) {
	}
	m.heard(HelloHeard{Payload: "10.2.0.1,26379,S2,0,m0,10.0.0.1,6379,0"})
	m.primaries["m0"].discover("ip=10.1.0.1,port=6379,state=online")
	if n := len(m.primaries["m0"].sentinels) + len(m.primaries["m0"].replicas); n != 0 {
		t.Errorf("%d instances are known beyond the limit", n)
	}
}

// TestHostsAreForgotten holds that names which no instance has do not pile up.
func TestHostsAreForgotten(t *testing.T) {
	m := New(Config{ID: "S1", Global: Global{ResolveHostnames: true}}, time.Second)
	m.watch(Settings{Name: "m", Addr: ledger.Addr{Host: "primary", Port: 6379}, Quorum: 1})
	m.Step(Resolved{Host: "primary", IP: "10.0.0.1"}, m.now)
	for n := range hostsMax {
		m.Step(Resolved{Host: fmt.Sprintf("h%d", n), IP: "10.0.0.2"}, m.now)
	}
	if len(m.hosts) > hostsMax || m.hosts["primary"] == "" {
		t.Errorf("%d names are remembered, the primary's is %q", len(m.hosts), m.hosts["primary"])
	}
}

// TestChoiceFits holds that the evidence of a choice from as many replicas as may be known, under names as long as may
// be, fits into an entry, with the one that was chosen.
func TestChoiceFits(t *testing.T) {
	m := New(Config{ID: "S1", Global: Global{ResolveHostnames: true}}, time.Second)
	name := strings.Repeat("m", nameBytesMax)
	w := m.watch(Settings{Name: name, Addr: ledger.Addr{Host: "10.0.0.1", Port: 6379}, Quorum: 1})
	for n := range replicasMax {
		w.discover(fmt.Sprintf("ip=%s%04d,port=65535,state=online", strings.Repeat("h", hosts.BytesMax-4), n))
	}
	for _, i := range w.replicas {
		i.runID, i.linkDown = strings.Repeat("f", 40), time.Hour // the longest reason
		i.link.conns = [2]connection{{up: true}, {up: true}}
		i.infoAt = m.now
	}
	best := w.replicas[replicasMax-1]
	best.linkDown = 0
	m.agreed[name] = &ledger.Primary{
		Ref: ledger.Ref{Name: name}, Addr: w.primary.addr, Watchers: []string{"S1"}, Lineages: []string{"h1"},
	}
	for _, i := range w.replicas {
		i.replID = "h1"
	}
	c := w.choose(0, false)
	if c.best != best || len(c.considered) != replicasMax {
		t.Fatalf("%d are considered, the best is %v", len(c.considered), c.best)
	}
	r := ledger.Candidate{Ref: ledger.Ref{Name: w.name}, Addr: best.addr, RunID: best.runID, Considered: c.evidence()}
	records, err := ledger.Decode(ledger.Encode(&r))
	if err != nil || len(records) != 1 {
		t.Fatal(err)
	}
	able := func(s ledger.Seen) bool { return s.Addr == best.addr && s.Excluded == "" }
	if list := records[0].(*ledger.Candidate).Considered; len(list) != consideredMax || !slices.ContainsFunc(list, able) {
		t.Errorf("%d are told of", len(list))
	}
}

// TestFullLinkIsLeftAlone holds that nothing that can wait is sent to an instance that owes a hundred replies.
func TestFullLinkIsLeftAlone(t *testing.T) {
	m := New(Config{ID: "S1"}, time.Second)
	w := m.watch(Settings{Name: "m", Addr: ledger.Addr{Host: "10.0.0.1", Port: 6379}, Quorum: 1})
	m.Step(Tick{}, m.now)
	l := w.primary.link
	for _, c := range []Conn{Commands, PubSub} {
		m.Step(LinkUp{Link: l.id, Conn: c}, m.now)
	}
	sends := func() (n int) {
		for _, a := range m.Step(Tick{}, m.now+5*time.Second) {
			if _, ok := a.(Send); ok {
				n++
			}
		}
		return n
	}
	for n := len(l.pending); n < pendingMax; n++ {
		l.pending[uint64(1000000+n)] = sent{what: askedPublish, from: w.primary}
	}
	if n := sends(); n != 0 {
		t.Errorf("%d commands were sent to a full link", n)
	}
	delete(l.pending, 1000000+pendingMax-1)
	if n := sends(); n == 0 {
		t.Error("nothing was sent to a link that is not full any more")
	}
}

// TestNewerEpochIsNoCandidate holds that a server whose orders would be refused is passed over until the next attempt.
func TestNewerEpochIsNoCandidate(t *testing.T) {
	m := New(Config{ID: "S1"}, time.Second)
	w := m.watch(Settings{Name: "m", Addr: ledger.Addr{Host: "10.0.0.1", Port: 6379}, Quorum: 1})
	m.agreed["m"] = &ledger.Primary{Addr: w.primary.addr, Watchers: []string{"S1"}, Lineages: []string{"h1"}}
	i := w.addReplica(ledger.Addr{Host: "10.0.0.2", Port: 6379})
	i.link.conns = [2]connection{{up: true}, {up: true}}
	i.info("role:slave\r\nmaster_replid:h1\r\nrole_epoch:7\r\n", m.now)
	if why := w.unfit(i, 0, 0, false); why != "" {
		t.Fatalf("it is unfit before there is a failover: %s", why)
	}
	for epoch, fit := range map[ledger.Epoch]bool{6: false, 7: true, 8: true} {
		m.agreed["m"] = &ledger.Primary{
			Addr: w.primary.addr, Watchers: []string{"S1"}, Lineages: []string{"h1"}, Failover: &ledger.Failover{Epoch: epoch},
		}
		if why := w.unfit(i, 0, 0, false); (why == "") != fit {
			t.Errorf("in epoch %d: %q", epoch, why)
		}
	}
}
