package quorum

import (
	"bytes"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"valkey/internal/golden"
	"valkey/internal/vfs"
	"valkey/quorum/core"
)

// unversioned makes a member speak WireLegacy: it takes the version out of the greetings in both directions.
type unversioned struct {
	net.Conn
	greeted bool
	in      io.Reader
}

func stripVersion(r io.Reader) ([]byte, error) {
	g, err := readGreeting(r)
	g.version = 0
	return appendFrame(nil, g.encode()), err
}

func (c *unversioned) Write(b []byte) (int, error) {
	if !c.greeted {
		c.greeted = true
		b, _ = stripVersion(bytes.NewReader(b))
	}
	return c.Conn.Write(b)
}

func (c *unversioned) Read(b []byte) (int, error) {
	if c.in == nil {
		first, err := stripVersion(c.Conn)
		if err != nil {
			return 0, err
		}
		c.in = io.MultiReader(bytes.NewReader(first), c.Conn)
	}
	return c.in.Read(b)
}

// runLegacy starts the process as the earlier release, which does not touch the list of legacy members.
func (p *proc) runLegacy() {
	const list = "conf.quorum/" + legacyName
	before, missing := vfs.ReadFile(p.fs, list, legacyBytesMax)
	p.wrap = func(c net.Conn, _ bool) net.Conn { return &unversioned{Conn: c} }
	p.start()
	stop := p.stop
	p.stop = func() {
		stop()
		p.wrap = nil
		err := p.fs.Remove(list)
		if missing == nil {
			err = vfs.Replace(p.fs, list, before, 0o600, false)
		}
		if err != nil {
			p.s.t.Fatal(err)
		}
	}
}

func (p *proc) restart() {
	p.stop()
	p.start()
}

// expectOlder waits until the process reports exactly the peers in ids as running an older version.
func (p *proc) expectOlder(ids string) {
	p.s.t.Helper()
	p.s.wait(5*time.Second, p.id+" names the older members "+ids, func() bool {
		got := ""
		for _, v := range p.g.OtherVersions() {
			got += v.ID
		}
		return got == ids && p.g.HasLegacyMember() == (ids != "")
	})
}

func newLegacyShell(t *testing.T) (s *shell, a, b, c *proc) {
	s = newShell(t, "a", "b", "c")
	for _, p := range s.procs {
		p.runLegacy()
	}
	s.formed()
	time.Sleep(time.Second)
	return s, s.procs["a"], s.procs["b"], s.procs["c"]
}

func TestNewGroupNeverHasALegacyMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShell(t, "a", "b", "c")
		s.start()
		defer s.stop()
		a := s.procs["a"]
		s.wait(20*time.Second, "a leader", func() bool {
			if a.g.HasLegacyMember() {
				t.Fatal("while it forms")
			}
			return s.leader() != nil
		})
		s.stop()
		a.start()
		if a.g.HasLegacyMember() {
			t.Error("after a restart")
		}
	})
}

func TestRollingUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, a, b, c := newLegacyShell(t)
		defer s.stop()
		a.restart()
		if !a.g.HasLegacyMember() {
			t.Error("an upgraded member shuts the others out")
		}
		a.expectOlder("bc")
		b.restart()
		a.expectOlder("c")

		b.stop() // Roll b back in the middle of the upgrade.
		b.runLegacy()
		a.expectOlder("bc")
		b.restart()
		a.expectOlder("c")

		s.stop() // The list of legacy members survives a restart.
		a.start()
		a.expectOlder("c")
		b.start()
		c.runLegacy()
		time.Sleep(2 * idleTimeout)
		if refused := c.log.about(string(core.EventRefused)); len(refused) > 0 || s.leader() == nil {
			t.Errorf("the mixed group is not at peace: %q", refused)
		}

		c.restart()
		for _, p := range s.procs {
			p.expectOlder("")
		}
		s.stop()
		a.start()
		if a.g.HasLegacyMember() {
			t.Error("a restart after the upgrade lets the older version in again")
		}

		a.stop() // Roll a back, and upgrade it a second time.
		a.runLegacy()
		a.restart()
		a.expectOlder("bc")
	})
}

func TestRemovedLegacyMemberDoesNotCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, a, b, _ := newLegacyShell(t)
		defer s.stop()
		a.restart()
		b.restart()
		s.formed()
		if err := a.g.Remove(t.Context(), "c"); err != nil {
			t.Fatal(err)
		}
		s.wait(2*versionKept, "no legacy member", func() bool { return !a.g.HasLegacyMember() })
	})
}

func TestIncompatiblePeerIsNamed(t *testing.T) {
	newer := greeting{from: "b", to: "a"}.encode()
	newer[0]++
	oldest := appendFrame(appendFrame(nil, greeting{from: "b", to: "a"}.encode()), golden.Bytes(t, "wire/card", 1))
	for want, first := range map[string][]byte{
		"speaks link version 1 instead": oldest,
		"speaks a newer link version":   appendFrame(nil, newer),
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newShell(t, "a", "b")
			a := s.procs["a"]
			a.start()
			defer s.stop()
			time.Sleep(time.Second)
			conn, err := s.net.Dial(t.Context(), "b", "a")
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			go func() { _, _ = conn.Write(first) }() // The goroutine ends with the connection.
			if g, err := readGreeting(conn); err != nil || g.version != WireVersion {
				t.Errorf("the peer is told %+v, %v", g, err)
			}
			_, _ = io.Copy(io.Discard, conn)
			synctest.Wait()
			got := a.g.OtherVersions()
			if len(got) != 1 || got[0].Addr != "b" || !strings.Contains(got[0].String(), want) || len(a.log.about(want)) != 1 {
				t.Errorf("%v; logged: %q", got, a.log.about("version"))
			}
			time.Sleep(versionKept + time.Second)
			if len(a.g.OtherVersions()) > 0 || a.g.HasLegacyMember() {
				t.Error("a peer that is gone is still named")
			}
		})
	}
}

func FuzzDecodeLegacy(f *testing.F) {
	f.Add(encodeLegacy(7, []string{"a", "b\n\xff"}))
	f.Fuzz(func(t *testing.T, b []byte) {
		boot, ids, err := decodeLegacy(b)
		if err != nil {
			return
		}
		if again, got, err := decodeLegacy(encodeLegacy(boot, ids)); err != nil || again != boot || !slices.Equal(got, ids) {
			t.Errorf("%d %q became %d %q, %v", boot, ids, again, got, err)
		}
	})
}
