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

// confirm deletes the sums, as the refusal tells an operator to.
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

// withoutAddresses is what a file says, apart from where its nodes are.
func withoutAddresses(f *File) File {
	rest := File{Nodes: slices.Clone(f.Nodes), CurrentEpoch: f.CurrentEpoch, LastVoteEpoch: f.LastVoteEpoch}
	for i := range rest.Nodes {
		n := &rest.Nodes[i]
		n.Endpoint = topology.Endpoint{Zone: n.Zone, ClientTCPPort: n.ClientTCPPort, ClientTLSPort: n.ClientTLSPort}
	}
	return rest
}

// TestDamageAtAnyByteIsFound wants a refusal, unless the file says what it said before, or has another address in the
// damaged line and reports that.
func TestDamageAtAnyByteIsFound(t *testing.T) {
	_, f := valkeysFile(t)
	f.Nodes[1].Slots, f.LastVoteEpoch = topology.Slots{0xff}, 12
	text := f.Format()
	for i, was := range text {
		damaged := [][]byte{append(text[:i:i], text[i+1:]...), text[:i]}
		for _, b := range []byte{was ^ 1, was ^ 0x20, 0, ' ', '\n', '7'} {
			if b != was {
				damaged = append(damaged, append(append(text[:i:i], b), text[i+1:]...))
			}
		}
		line := 1 + bytes.Count(text[:i], []byte("\n"))
		for _, d := range damaged {
			got, err := Parse(d, false)
			fault, refused := errors.AsType[*Error](err)
			switch {
			case refused && fault.Line >= 1 && fault.Reason != "":
			case err == nil && reflect.DeepEqual(got, f):
			case err == nil && slices.Equal(got.Readdressed, []int{line}) &&
				reflect.DeepEqual(withoutAddresses(got), withoutAddresses(f)):
			default:
				t.Fatalf("byte %d: %v for\n%s", i, err, d)
			}
		}
	}
}

func TestEdits(t *testing.T) {
	_, f := valkeysFile(t)
	text := string(f.Format())
	for _, tc := range []struct {
		name, pattern, with string
		readdressed         []int
		refusal             string
	}{
		{name: "a pod's new address", pattern: `[\d.]+(:\S+ myself)`, with: "10.1.22.133$1", readdressed: []int{3}},
		{name: "all addresses", pattern: `127.0.0.1|192.0.2.1`, with: "10.0.0.9", readdressed: []int{1, 2, 3}},
		{name: "IPv6 and a port", pattern: `127.0.0.1:7402`, with: "fd00::2:6379", readdressed: []int{2}},
		{name: "an editor's line ends", pattern: `\n`, with: " \r\n\r\n"},
		{name: "a byte order mark", pattern: `^`, with: "\ufeff"},
		{name: "an unset variable", pattern: `127.0.0.1:7401`, with: ":7401", refusal: "line 3: an address has been"},
		{name: "half an address", pattern: `127.0.0.1:7402`, with: "127.0.1:7402", refusal: "line 2: an address has been"},
		{name: "fewer slots", pattern: `0-16383`, with: "0-100", refusal: "line 2: the line does not match"},
		{name: "an older vote", pattern: `VoteEpoch 3`, with: "VoteEpoch 2", refusal: "line 5: the line does not match"},
		{name: "a node removed", pattern: `^.*\n`, refusal: "line 1: the line does not match"},
	} {
		edited := []byte(regexp.MustCompile(tc.pattern).ReplaceAllString(text, tc.with))
		got, err := Parse(edited, false)
		if tc.refusal == "" {
			if err != nil || !slices.Equal(got.Readdressed, tc.readdressed) {
				t.Errorf("%s: %+v, %v", tc.name, got, err)
			}
			continue
		}
		if fault, ok := errors.AsType[*Error](err); !ok || !fault.OnlySums || !strings.HasPrefix(err.Error(), tc.refusal) {
			t.Errorf("%s: got %v, want %s", tc.name, err, tc.refusal)
		}
		if _, err := Parse(confirm(edited), false); err != nil {
			t.Errorf("%s, confirmed: %v", tc.name, err)
		}
	}
}

func TestFilesWithoutSums(t *testing.T) {
	a, b := strings.Repeat("a", 40), strings.Repeat("b", 40)
	me, vars := a+" ::1:7000 myself,master - 0 0 1 connected 0-9", "\nvars currentEpoch 1 lastVoteEpoch 0\n"
	if f, err := Parse([]byte(me+vars), false); err != nil || f.Nodes[0].IP != "::1" || f.Nodes[0].BusPort != 17000 {
		t.Errorf("the oldest form: %v", err)
	}
	of92 := strings.Replace(me, ":7000", ":7000@17000,,replica-priority=5", 1)
	if _, err := Parse([]byte(of92+strings.TrimSuffix(vars, "\n")), false); err != nil {
		t.Errorf("with a priority, and without the last newline: %v", err)
	}
	for text, want := range map[string]string{
		me + "\n":                      "line 1: the file ends before",
		me + "\n" + me + vars:          "line 2: line 1 has the same ID",
		me + " 9" + vars:               "line 1: slot 9 is assigned twice",
		me + " 16384" + vars:           `line 1: "16384" is not a valid slot`,
		me + " [1->-" + b + "]" + vars: "line 1: the node " + b,
		me + "\n" + b + " :0@0 boss - 0 0 0 connected" + vars: `line 2: the flag "boss" is unknown`,
		b + " :0@0 master - 0 0 0 connected" + vars:           "line 2: no node has the flag myself",
	} {
		if _, err := Parse([]byte(text), false); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
