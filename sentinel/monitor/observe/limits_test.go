package observe

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/warning"
)

func newWorld() *World {
	return NewWorld(env.New("S0001", env.Global{ResolveHostnames: true}, time.Second), func() {})
}

func watch(w *World, name string) *Fleet {
	return w.Watch(env.Settings{Name: name, Addr: ledger.Addr{Host: "10.0.0.1", Port: 6379}, Quorum: 1}, func() {})
}

// list makes the primary of f answer INFO with replicas at hosts.
func list(f *Fleet, hosts ...string) {
	var b strings.Builder
	for n, host := range hosts {
		fmt.Fprintf(&b, "slave%d:ip=%s,port=6379,state=online\r\n", n, host)
	}
	f.Primary.informed(Reply{Text: b.String()}, f.Now)
}

func hello(f *Fleet, id int, host string) *Peer {
	h, ok := f.ParseHello(fmt.Sprintf("%s,26379,T%04d,0,%s,10.0.0.1,6379,0", host, id, f.Name))
	if !ok {
		return nil
	}
	return f.Heard(h)
}

func host(n int) string { return fmt.Sprintf("10.1.%d.%d", n/250, n%250) }

func TestInstancesAreLimited(t *testing.T) {
	f := watch(newWorld(), "m")
	long := strings.Repeat("h", hosts.BytesMax+1)
	list(f, long)
	hello(f, 0, long)
	if len(f.Replicas)+len(f.Peers) != 0 {
		t.Error("a host name is longer than any that there is")
	}
	var many []string
	for n := range max(replicasMax, peersMax) + 1 {
		many = append(many, host(n))
		hello(f, n, host(n))
	}
	list(f, many...)
	if len(f.Replicas) != replicasMax || len(f.Peers) != peersMax {
		t.Errorf("%d replicas and %d sentinels are known", len(f.Replicas), len(f.Peers))
	}
	answered, unheard := f.Peers[0], f.Peers[1]
	answered.proven = answered.Addr
	late := hello(f, 9999, "10.3.0.1")
	if late == nil || len(f.Peers) != peersMax || f.Peer(answered.ID) == nil || f.Peer(unheard.ID) != nil {
		t.Error("a new sentinel does not take the room of the oldest that never answered")
	}
	f.Primary.informed(Reply{Text: strings.Repeat("x", infoBytesMax+1)}, f.Now)
	if len(f.Primary.InfoText) != infoBytesMax {
		t.Errorf("%d bytes of INFO are kept", len(f.Primary.InfoText))
	}
}

func TestFileBytesAreCountedAndLimited(t *testing.T) {
	w := newWorld()
	f := watch(w, "m")
	list(f, host(1), host(2))
	hello(f, 1, host(3))
	f.SwitchTo(ledger.Addr{Host: host(1), Port: 6379})
	f.SwitchTo(ledger.Addr{Host: host(9), Port: 6379})
	if want := 5 * f.lineBytes(); w.fileBytes != want || len(f.Replicas) != 3 {
		t.Errorf("%d bytes are counted for %d replicas, not %d", w.fileBytes, len(f.Replicas), want)
	}
	f.DropAll()
	if w.fileBytes != 0 || len(w.Links)+len(w.Sentinels) != 0 {
		t.Errorf("%d bytes and %d links are left when nothing is watched", w.fileBytes, len(w.Links))
	}
	for f = watch(w, "n"); f.hasRoom(0, 1); {
		watch(w, "n")
	}
	list(f, host(1))
	hello(f, 1, host(3))
	if len(f.Replicas)+len(f.Peers) != 0 {
		t.Error("instances are known beyond the limit")
	}
}

// connected returns a primary whose connections are up.
func connected() *Server {
	s := watch(newWorld(), "m").Primary
	s.Fleet.RunTimers()
	s.Connected(env.Commands, "10.0.9.1")
	s.Connected(env.PubSub, "10.0.9.1")
	return s
}

func TestFullLinkIsLeftAlone(t *testing.T) {
	s := connected()
	sent := func() int {
		before := s.Pending()
		s.Fleet.Now += 3 * time.Second
		s.Fleet.RunTimers()
		s.Ask(0)
		s.Publish(false)
		return s.Pending() - before
	}
	for n := s.Pending(); n < pendingMax; n++ {
		s.pending[uint64(1000+n)] = func(Reply) {}
	}
	if n := sent(); n != 0 {
		t.Errorf("%d commands were sent to a full link", n)
	}
	s.Replied(1000+pendingMax-1, Reply{})
	if sent() == 0 {
		t.Error("nothing was sent to a link that is not full any more")
	}
}

func TestFailedDialIsNoTroubleOnceConnected(t *testing.T) {
	s := connected()
	s.conns[env.PubSub].up = false
	s.Disconnected(env.PubSub, "i/o timeout")
	if s.Troubles.First().Kind != warning.TimedOut {
		t.Errorf("the trouble is %q", s.Troubles.First())
	}
	s.conns[env.PubSub].wanted = true
	s.Connected(env.PubSub, "")
	if s.Troubles.First().Found() {
		t.Errorf("it still %s", s.Troubles.First())
	}
}

func TestRefusedLoginNamesAuthPass(t *testing.T) {
	for pass, want := range map[string]*warning.Kind{"": warning.AuthPassMissing, "secret": warning.AuthPassWrong} {
		s := connected()
		s.Fleet.Config.Pass = pass
		s.pong(Reply{Text: "-NOAUTH Authentication required."})
		if s.Troubles.First().Kind != want {
			t.Errorf("with auth-pass %q it %s", pass, s.Troubles.First())
		}
	}
}

// FuzzInfo checks that no INFO reply causes a panic, and that the listed replicas have addresses which are valid in the
// configuration file.
func FuzzInfo(f *testing.F) {
	f.Add("role:master\r\nslave0:ip=10.0.0.2,port=6379,state=online\r\nslave1:10.0.0.3,6379,online\r\ndb0:keys=3")
	f.Add("role:slave\r\nmaster_host:a b\r\nmaster_link_down_since_seconds:-1\r\nslave2:ip=,port=70000")
	f.Fuzz(func(t *testing.T, text string) {
		var i Info
		i.read(text)
		for _, a := range i.Downstream {
			if !hosts.IsHost(a.Host, true) || a.Port < 1 || a.Port > 65535 {
				t.Errorf("it lists %q", a)
			}
		}
	})
}
