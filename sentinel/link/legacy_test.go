package link_test

import (
	"bytes"
	"io"
	"net"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/sentinel/link"
)

const (
	here  = "1111111111111111111111111111111111111111"
	there = "2222222222222222222222222222222222222222"
)

// callee plays the accepting sentinel of one legacy proof. alter may tamper with its replies.
func callee(conn net.Conn, password string, alter func(string) string) *link.Seal {
	in := resp.NewReader(conn)
	p := link.LegacyProof{Callee: there, Replied: link.NewNonce()}
	v, err := in.Read()
	if err != nil || len(v.Elems) != 5 {
		return nil
	}
	p.User = v.Elems[2].Str
	p.Dialler = v.Elems[3].Str
	p.Dialled = v.Elems[4].Str
	_, _ = io.WriteString(conn, "+"+p.Callee+" "+p.Replied+"\r\n")
	if v, err = in.Read(); err != nil {
		return nil
	}
	answer, seal, ok := p.Check([]string{link.HashOf("older"), link.HashOf(password)}, v.Elems[2].Str)
	if !ok {
		answer = strings.Repeat("0", 64)
	}
	_, _ = io.WriteString(conn, "+"+alter(answer)+"\r\n")
	return seal
}

func same(s string) string { return s }

// prove runs both ends of the legacy proof over a pipe.
func prove(t *testing.T, password string, alter func(string) string) (near, far net.Conn, err error) {
	a, b := net.Pipe()
	t.Cleanup(func() { _, _ = a.Close(), b.Close() })
	theirs := make(chan *link.Seal, 1)
	go func() { theirs <- callee(b, password, alter) }() // The goroutine ends when the handshake does.
	ours, err := link.ProveLegacy(a, "default", "secret", here, there)
	if err != nil {
		return nil, nil, err
	}
	return ours.Conn(a), (<-theirs).Conn(b), nil
}

func TestProofs(t *testing.T) {
	for name, c := range map[string]struct {
		password string
		alter    func(string) string
		ok       bool
	}{
		"both know it":               {"secret", same, true},
		"the callee has another one": {"other", same, false},
		"the callee proves nothing":  {"secret", func(string) string { return "" }, false},
		"the callee's proof is cut":  {"secret", func(s string) string { return s[2:] }, false},
	} {
		if _, _, err := prove(t, c.password, c.alter); (err == nil) != c.ok {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestProofIsForOnePair checks that a password proof is rejected if the user, either sentinel's id or either nonce is
// changed.
func TestProofIsForOnePair(t *testing.T) {
	keys := []string{link.HashOf("older"), link.HashOf("secret")}
	p := link.LegacyProof{User: "u", Dialler: here, Callee: there, Dialled: "1", Replied: "2"}
	proof := p.OfDialler("secret")
	answer, _, ok := p.Check(keys, proof)
	if !ok || answer == proof {
		t.Fatal("the proof does not hold, or is its own answer")
	}
	for i, q := range []link.LegacyProof{
		{"v", here, there, "1", "2"}, {"u", there, there, "1", "2"}, {"u", here, here, "1", "2"},
		{"u", here, there, "2", "2"}, {"u", here, there, "1", "1"}, {"u", there, here, "2", "1"},
		{"", "u" + here, there, "1", "2"},
	} {
		if _, _, ok := q.Check(keys, proof); ok {
			t.Errorf("%d: the proof holds for something else", i)
		}
	}
	for _, wrong := range []string{"", answer, proof[2:], "x" + proof[1:]} {
		if _, _, ok := p.Check(keys, wrong); ok {
			t.Errorf("%q is taken for a proof", wrong)
		}
	}
}

// TestSeal checks that writes of various sizes arrive intact over a connection whose ends have proved the password.
func TestSeal(t *testing.T) {
	near, far, err := prove(t, "secret", same)
	if err != nil {
		t.Fatal(err)
	}
	text := bytes.Repeat([]byte("0123456789"), 20_000)
	go func() { // The goroutine ends after its last write.
		for _, n := range []int{1, 100, 64 << 10, 64<<10 + 1, len(text)} {
			_, _ = near.Write(text[:n])
		}
	}()
	for _, n := range []int{1, 100, 64 << 10, 64<<10 + 1, len(text)} {
		got := make([]byte, n)
		if _, err := io.ReadFull(far, got); err != nil || !bytes.Equal(got, text[:n]) {
			t.Fatalf("%d bytes: %v", n, err)
		}
	}
}

// wire is a connection backed by a buffer, whose bytes the test can tamper with.
type wire struct {
	net.Conn
	bytes.Buffer
}

func (w *wire) Write(b []byte) (int, error) { return w.Buffer.Write(b) }
func (w *wire) Read(b []byte) (int, error)  { return w.Buffer.Read(b) }

// TestSealIsBroken checks that an encrypted connection detects a changed byte, a repeated frame and a missing frame.
func TestSealIsBroken(t *testing.T) {
	p := link.LegacyProof{User: "u", Dialler: here, Callee: there, Dialled: "1", Replied: "2"}
	ends := func() (near, far net.Conn, way *wire) {
		ours, theirs := p.Seals("secret")
		way = &wire{}
		return ours.Conn(way), theirs.Conn(way), way
	}
	near, _, way := ends()
	for _, s := range []string{"first", "second"} {
		if _, err := near.Write([]byte(s)); err != nil {
			t.Fatal(err)
		}
	}
	whole := bytes.Clone(way.Bytes())
	one := len(whole) - len("second") - 20
	read := func(b []byte) string {
		_, far, way := ends()
		_, _ = way.Write(b)
		got, _ := io.ReadAll(far)
		return string(got)
	}
	if got := read(whole); got != "firstsecond" {
		t.Fatalf("got %q", got)
	}
	for i := range one {
		b := bytes.Clone(whole)
		b[i] ^= 1
		if got := read(b); got != "" {
			t.Errorf("byte %d changed: %q", i, got)
		}
	}
	if got := read(append(bytes.Clone(whole[:one]), whole[:one]...)); got != "first" {
		t.Errorf("repeated: %q", got)
	}
	if got := read(whole[one:]); got != "" {
		t.Errorf("the first left out: %q", got)
	}
	if got := read(nil); got != "" {
		t.Errorf("nothing: %q", got)
	}
}
