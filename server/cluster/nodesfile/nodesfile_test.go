package nodesfile

import (
	"bytes"
	"errors"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"valkey/server/cluster/topology"
)

func valkeysFile(t *testing.T) ([]byte, *File) {
	t.Helper()
	text, err := os.ReadFile("testdata/valkey-9.1.2.conf")
	if err != nil {
		t.Fatal(err)
	}
	f, err := Parse(text, false)
	if err != nil {
		t.Fatal(err)
	}
	return text, f
}

func TestValkeysFileIsWrittenBackWithOnlySumsAdded(t *testing.T) {
	text, f := valkeysFile(t)
	if got := confirm(f.Format()); !bytes.Equal(got, text) {
		t.Errorf("got\n%s\nwant\n%s", got, text)
	}
	if f.LastVoteEpoch != 3 || f.Nodes[1].Slots.Len() != 16384 || f.Nodes[2].Primary != f.Nodes[1].ID {
		t.Errorf("misread: %s", f.Format())
	}
	f.Nodes[2].Migrating, f.Nodes[2].Importing = map[int]string{2: f.Nodes[0].ID}, map[int]string{1: f.Nodes[0].ID}
	if line := f.Nodes[2].Describe(topology.Client{}); !regexp.MustCompile(` \[1-<-\w+] \[2->-\w+]$`).MatchString(line) {
		t.Errorf("the open slots are out of order: %s", line)
	}
	if again, err := Parse(f.Format(), false); err != nil || !reflect.DeepEqual(f, again) {
		t.Errorf("%s: %v", f.Format(), err)
	}
}

func TestAReplicaRemembersThatItIsCurrent(t *testing.T) {
	text, err := os.ReadFile("testdata/current.conf")
	if err != nil {
		t.Fatal(err)
	}
	if f, err := Parse(text, false); err != nil || !f.Current || len(f.Warnings) > 0 || !bytes.Equal(f.Format(), text) {
		t.Errorf("%+v: %v", f, err)
	}
}

// confirm deletes the checksum line, as an error message may tell an operator to do.
func confirm(text []byte) []byte {
	return regexp.MustCompile(`vars lineSums .*\n`).ReplaceAll(text, nil)
}

func TestThePortsFollowTheBus(t *testing.T) {
	_, f := valkeysFile(t)
	f.BusTLS, f.Nodes[0].TLSPort = true, 6380
	text := f.Format()
	if !bytes.Contains(text, []byte(" 127.0.0.1:6380@7603,")) || !bytes.Contains(text, []byte(",tcp-port=7403,")) {
		t.Errorf("with TLS:\n%s", text)
	}
	for _, busTLS := range []bool{false, true} {
		if again, err := Parse(text, busTLS); err != nil || !reflect.DeepEqual(f.Nodes, again.Nodes) {
			t.Errorf("read with tls-cluster %v: %v", busTLS, err)
		}
	}
}

// TestDamageAtAnyByteIsFound expects an error or a warning for a damaged file, unless its meaning is unchanged.
// lastVoteEpoch must never be lost.
func TestDamageAtAnyByteIsFound(t *testing.T) {
	_, f := valkeysFile(t)
	me := slices.IndexFunc(f.Nodes, func(n Node) bool { return n.isMyself() })
	f.Nodes[1].Slots, f.Nodes[me].Slots = topology.Slots{0xf0}, topology.Slots{0x0f}
	f.CurrentEpoch, f.LastVoteEpoch = 12, 12
	text := f.Format()
	for i, was := range text {
		damaged := [][]byte{append(text[:i:i], text[i+1:]...)}
		// A shorter prefix of the file gives the node no slots, and so no vote to lose.
		if i > bytes.Index(text, []byte(" 0-3"))+2 {
			damaged = append(damaged, text[:i])
		}
		for _, b := range []byte{was ^ 1, was ^ 0x20, 0, ' ', '\n', '7'} {
			if b != was {
				damaged = append(damaged, append(append(text[:i:i], b), text[i+1:]...))
			}
		}
		for _, d := range damaged {
			got, err := Parse(d, false)
			fault, refused := errors.AsType[*Error](err)
			switch {
			case refused && fault.Line >= 1 && fault.Reason != "":
			case err == nil && reflect.DeepEqual(got, f):
			case err == nil && len(got.Warnings) > 0 && got.LastVoteEpoch >= f.LastVoteEpoch:
			default:
				t.Fatalf("byte %d: %v for\n%s", i, err, d)
			}
		}
	}
}

func TestEdits(t *testing.T) {
	_, f := valkeysFile(t)
	text := string(f.Format())
	for _, tc := range []struct{ name, pattern, with, want string }{
		{"an editor's line ends", `\n`, " \r\n\r\n", ""},
		{"a byte order mark", `^`, "\ufeff", ""},
		{"a comment", `^`, "# moved on Monday\n", ""},
		{"zeros after a power cut", `$`, "\x00\x00\x00", ""},
		{"another order", `^(.*\n)(.*\n)`, "$2$1", ""},
		{"a pod's new address", `[\d.]+(:\S+ myself)`, "10.1.22.133$1", "line 3: the line was edited"},
		{"a name for an address", `127.0.0.1:7402`, "node-2.local:7402", "line 2: the line was edited"},
		{"an empty address", `127.0.0.1:7402`, ":7402", "line 2: the node has no address"},
		{"a variable", `127.0.0.1:7401`, "$$IP:7401", `line 3: "$IP" is left out`},
		{"fewer slots", `0-16383`, "0-100", "line 2: the line was edited"},
		{"a node removed", `^.*\n`, "", "line 3: 1 of the lines"},
		{"the primary removed", `.*0-16383\n`, "", "line 2: the node " + f.Nodes[1].ID + " has no line"},
		{"a later epoch", `currentEpoch \d+`, "currentEpoch 100", "line 5: the line was edited"},
		{"a later vote", `VoteEpoch 3`, "VoteEpoch 9", "line 5: the line was edited"},
		{"an older vote", `VoteEpoch 3`, "VoteEpoch 2", "refused: line 5: the node has voted in epoch 3"},
		{"no vote", `vars cur.*\n`, "", "refused: line 4: the node has voted in epoch 3"},
		{"two owners", `^(.*)\n`, "$1 5\n", "refused: line 2: slot 5 is assigned twice"},
	} {
		edited := regexp.MustCompile(tc.pattern).ReplaceAllString(text, tc.with)
		if got := verdict(edited); !strings.HasPrefix(got, tc.want) || tc.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}

// verdict returns the error from parsing text, or else its warnings.
func verdict(text string) string {
	f, err := Parse([]byte(text), false)
	if err != nil {
		return "refused: " + err.Error()
	}
	return strings.Join(f.Warnings, "; ")
}

// TestFileOfRelease16e15aba reads a nodes file in an older format, which has checksums but no second copy of
// lastVoteEpoch. After an edit of its epochs, an operator must therefore confirm the edit.
func TestFileOfRelease16e15aba(t *testing.T) {
	text, err := os.ReadFile("testdata/16e15aba.conf")
	if got := verdict(string(text)); err != nil || got != "" {
		t.Fatal(err, got)
	}
	edited := bytes.Replace(text, []byte("currentEpoch 1"), []byte("currentEpoch 5"), 1)
	got := verdict(string(edited))
	if !strings.Contains(got, "vote may be lost") || verdict(string(confirm(edited))) != "" {
		t.Errorf("edited epochs: %q", got)
	}
}

func TestNamesBeyondASCII(t *testing.T) {
	_, f := valkeysFile(t)
	f.Nodes[0].Name, f.Nodes[0].Zone = "München\u00a01`", "z\xfcrich"
	if again, err := Parse(f.Format(), false); err != nil || !reflect.DeepEqual(f, again) {
		t.Errorf("%s: %v", f.Format(), err)
	}
}

func TestFilesWithoutSums(t *testing.T) {
	a, b := strings.Repeat("a", 40), strings.Repeat("b", 40)
	me, vars := a+" ::1:7000 myself,master - 0 0 1 connected 0-9", "\nvars currentEpoch 1 lastVoteEpoch 0\n"
	if f, err := Parse([]byte(me+vars), false); err != nil || f.Nodes[0].IP != "::1" || f.Nodes[0].BusPort != 17000 {
		t.Errorf("the oldest form: %v", err)
	}
	with := func(field string) string { return strings.Replace(me, ":7000", ":7000@17000,,"+field, 1) }
	for _, tc := range [][2]string{
		{with("replica-priority=5") + strings.TrimSuffix(vars, "\n"), ""},
		{me + " 9" + strings.ToUpper(vars), ""},
		{with("client-ipv4="+b) + vars, "line 1: an address for clients is left out"},
		{me + vars + "vars colour red", `line 3: the unknown variable "colour"`},
		{me + " [1->-" + b + "]" + vars, "line 1: the node " + b},
		{strings.TrimSuffix(me, "0-9"), "line 1: lastVoteEpoch is missing"},
		{me + "\n", "refused: line 1: the file ends before"},
		{me + "\n" + me + vars, "refused: line 2: line 1 has the same ID"},
		{me + " 16384" + vars, `refused: line 1: "16384" is not a valid slot`},
		{me + "\n" + b + " :0@0 boss - 0 0 0 connected" + vars, `refused: line 2: the flag "boss" is unknown`},
		{b + " :0@0 master - 0 0 0 connected" + vars, "refused: line 2: no node has the flag myself"},
	} {
		if got := verdict(tc[0]); !strings.HasPrefix(got, tc[1]) || tc[1] == "" && got != "" {
			t.Errorf("%q: got %q, want %q", tc[0], got, tc[1])
		}
	}
}
