package frontport

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"valkey/frontport/core/discovery"
	"valkey/protocol/checkin"
)

func TestMemoryPassesOverWhatItCannotUse(t *testing.T) {
	a, b := Address{Host: "a", Port: 1}, Address{Host: "b", Port: 1}
	folder, file := filepath.Join(t.TempDir(), "missing"), fileFor("m", []Address{a, b})
	m := memory{folders: []string{"/dev/null/unwritable", folder}, log: zerolog.Nop(), unwritten: make(chan memo, 1)}
	path := filepath.Join(folder, file)
	for name, spoil := range map[string]func() error{
		"damaged":         func() error { return os.Truncate(path, 20) },
		"open to anybody": func() error { return os.Chmod(path, 0o666) },
		"given up":        func() error { return m.write(memo{file: file}) },
	} {
		m.load(file)
		m.keep(&learning{Fleet: checkin.Fleet{Group: "outdated"}})
		m.keep(&learning{Fleet: checkin.Fleet{Group: "g"}})
		err := m.write(<-m.unwritten)
		if m.load(fileFor("m", []Address{b, a})).Group != "g" || m.load(fileFor("m", nil)).Group != "" {
			t.Errorf("the file does not go with the list: %v", err)
		}
		if err := errors.Join(err, spoil()); err != nil || m.load(file).Group != "" {
			t.Errorf("a file that is %s is used: %v", name, err)
		}
	}
}

// TestMemoryReadsAReleasedFile has the name and the content that release 0.8.0 writes.
func TestMemoryReadsAReleasedFile(t *testing.T) {
	const text = `{"group":"g","members":[{"id":"i","address":"c:1"}],"servers":["s:1"],"tls":true}`
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "sentinels-18f3ffd95d270eb9.json"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	m := memory{folders: []string{folder}, log: zerolog.Nop()}
	got := m.load(fileFor("m", []Address{{Host: "a", Port: 1}, {Host: "b", Port: 1}}))
	want := checkin.Fleet{
		Group: "g", Members: []checkin.Member{{ID: "i", Address: "c:1"}}, Servers: []string{"s:1"}, UsesTLS: true,
	}
	if !reflect.DeepEqual(got, learning{Fleet: want}) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestMemoryReadsAndWritesLookups(t *testing.T) {
	const text = `{"group":"g","members":[{"id":"i","address":"c:1"}],"servers":["s:1"],"tls":false,` +
		`"lookups":{"a:1":["10.0.0.1:1"]}}`
	m := memory{folders: []string{t.TempDir()}, log: zerolog.Nop(), unwritten: make(chan memo, 1)}
	if err := m.write(memo{"file", text}); err != nil {
		t.Fatal(err)
	}
	learned := m.load("file")
	m.keep(&learned)
	if !slices.Equal(learned.Lookups["a:1"], []string{"10.0.0.1:1"}) || m.last.text != text {
		t.Errorf("%+v is read, and %s written", learned, m.last.text)
	}
}

func TestStartAsksNoLearnedSentinelIfItsNameHasANewAddress(t *testing.T) {
	for former, want := range map[string]string{"127.0.0.1": "learned", "192.0.2.1": "-MASTERDOWN"} {
		primary, member := echo(t, "learned"), &sentinel{}
		member.name(primary)
		seed := Address{Host: "localhost", Port: gone(t).Port}
		text, err := json.Marshal(learning{
			Fleet: checkin.Fleet{
				Group: "g", Members: []checkin.Member{{ID: "i", Address: serve(t, member.handle).String()}},
				Servers: []string{primary.String()},
			},
			Lookups: discovery.Lookups{seed.String(): {Address{Host: former, Port: seed.Port}.String()}},
		})
		l, folder := listen(t), t.TempDir()
		start(t, l, primary, func(o *Options) {
			o.StateFolders, o.Sentinels = []string{folder}, []Address{seed}
			if want != "learned" {
				o.Wait = time.Second
			}
			if err := errors.Join(err, writeShared(folder, memo{fileFor(o.Name, o.Sentinels), string(text)})); err != nil {
				t.Fatal(err)
			}
		})
		expect(t, connect(t, l), want)
	}
}

func TestOptionChoosesBetweenTheSeedsAndTheLearnedFleet(t *testing.T) {
	for prefersLearned, want := range map[bool]string{false: "seed", true: "learned"} {
		primary, member := echo(t, "learned"), &sentinel{}
		member.name(primary)
		member.epoch.Add(1) // Among sentinels without a roster, the epoch decides.
		learned := checkin.Roster{Fleet: checkin.Fleet{
			Group: "g", Members: []checkin.Member{{ID: "i", Address: serve(t, member.handle).String()}},
			Servers: []string{primary.String()},
		}}
		l, folder := listen(t), t.TempDir()
		start(t, l, echo(t, "seed"), func(o *Options) {
			o.StateFolders, o.PrefersLearned = []string{folder}, prefersLearned
			if err := writeShared(folder, memo{fileFor(o.Name, o.Sentinels), learned.String()}); err != nil {
				t.Fatal(err)
			}
		})
		expect(t, connect(t, l), want)
		if files, err := os.ReadDir(folder); err != nil || (len(files) > 0) != prefersLearned {
			t.Errorf("once the %s fleet has served, a reload would find %v: %v", want, files, err)
		}
	}
}
