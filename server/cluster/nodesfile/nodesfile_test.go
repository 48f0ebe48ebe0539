package nodesfile

import (
	"bytes"
	"errors"
	"os"
	"reflect"
	"strings"
	"testing"
)

func valkeysFile(t *testing.T) ([]byte, *File) {
	t.Helper()
	text, err := os.ReadFile("testdata/valkey-9.1.2.conf")
	if err != nil {
		t.Fatal(err)
	}
	f, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return text, f
}

func TestValkeysFileIsWrittenBackWithOnlySumsAdded(t *testing.T) {
	text, f := valkeysFile(t)
	if got, _, _ := strings.Cut(string(f.Format()), " "+sumsVariable); got+"\n" != string(text) {
		t.Errorf("got\n%s\nwant\n%s", got, text)
	}
	if f.LastVoteEpoch != 3 || f.Nodes[1].Slots.Len() != 16384 || f.Nodes[2].Primary != f.Nodes[1].ID {
		t.Errorf("misread: %s", f.Format())
	}
	f.Nodes[2].Migrating, f.Nodes[2].Importing = map[int]string{1: f.Nodes[0].ID}, map[int]string{2: f.Nodes[0].ID}
	if again, err := Parse(f.Format()); err != nil || !reflect.DeepEqual(f, again) {
		t.Errorf("%s: %v", f.Format(), err)
	}
}

func TestDamageAtAnyByteIsRefused(t *testing.T) {
	_, f := valkeysFile(t)
	f.Nodes[1].Slots = [2048]byte{0xff}
	text := f.Format()
	for i, was := range text {
		damaged := [][]byte{append(text[:i:i], text[i+1:]...)}
		for _, b := range []byte{was ^ 1, was ^ 0x20, 0, ' ', '\n', '7'} {
			if b != was {
				damaged = append(damaged, append(append(text[:i:i], b), text[i+1:]...))
			}
		}
		if i > 0 {
			damaged = append(damaged, text[:i])
		}
		for _, d := range damaged {
			var fault *Error
			if _, err := Parse(d); !errors.As(err, &fault) || fault.Line < 1 {
				t.Fatalf("byte %d: %v for\n%s", i, err, d)
			}
		}
	}
	edited := bytes.Replace(text, []byte("7402"), []byte("7412"), 1)
	if _, err := Parse(edited); !strings.HasPrefix(err.Error(), "line 2:") {
		t.Error(err)
	}
}

func TestFilesWithoutSums(t *testing.T) {
	a, b := strings.Repeat("a", 40), strings.Repeat("b", 40)
	me, vars := a+" ::1:7000 myself,master - 0 0 1 connected 0-9", "\nvars currentEpoch 1 lastVoteEpoch 0\n"
	if f, err := Parse([]byte(me + vars)); err != nil || f.Nodes[0].IP != "::1" || f.Nodes[0].BusPort != 17000 {
		t.Errorf("the oldest form: %v", err)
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
		if _, err := Parse([]byte(text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
