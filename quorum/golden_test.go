package quorum

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"valkey/internal/golden"
	"valkey/internal/vfs"
	"valkey/quorum/core/wire"
)

func TestGoldenFrames(t *testing.T) {
	golden.Check(t, "wire/frame", wire.Version, appendFrame(nil, []byte("payload")))
	golden.Check(t, "wire/keepalive", wire.Version, appendFrame(nil, nil))
	golden.Check(t, "wire/greeting", wire.Version, greeting{from: "a", to: "b", version: WireVersion}.encode())
	golden.Check(t, "wire/greeting-snapshot", wire.Version, greeting{from: "a", to: "b", snapshot: true}.encode())
}

func TestGreetingOfEveryVersionIsRead(t *testing.T) {
	for version := 1; version <= WireVersion; version++ {
		got, err := decodeGreeting(golden.Bytes(t, "wire/greeting", version))
		if err != nil || got.from != "a" || got.to != "b" || max(got.version, WireLegacy) != max(version, WireLegacy) {
			t.Errorf("version %d is read as %+v, %v", version, got, err)
		}
	}
}

func TestGoldenLegacyList(t *testing.T) {
	want := []string{"a", "b\n"}
	golden.Check(t, "legacy/file", legacyVersion, encodeLegacy(7, want))
	boot, got, err := decodeLegacy(golden.Bytes(t, "legacy/file", 1))
	if err != nil || boot != 7 || !reflect.DeepEqual(got, want) {
		t.Errorf("it is read as %d, %q, %v", boot, got, err)
	}
}

// goldenMeta returns the Meta in the second frame of the golden log file.
func goldenMeta() *wire.Meta {
	return &wire.Meta{MyID: "me", Boot: 1, Group: 5, Raft: 1<<62 | 7, Founder: "you", Retired: []wire.GroupID{3}}
}

func TestGoldenFiles(t *testing.T) {
	mem := vfs.NewMem()
	l, _, err := openLog(mem, "q", "me")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(l.append([]wire.Batch{{Meta: goldenMeta()}}), l.close()); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{logName, markName} {
		b, err := vfs.ReadFile(mem, "q/"+name, 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		golden.Check(t, "log/file-"+name, wire.BatchVersion, b)
	}
}

func TestLogOfEveryVersionIsRead(t *testing.T) {
	for version := 1; version <= wire.BatchVersion; version++ {
		file := golden.Bytes(t, "log/file-log", version)
		s, next, cut, err := readLog("log", file)
		if err != nil || next != 3 || cut != 0 || !reflect.DeepEqual(&s.Meta, goldenMeta()) {
			t.Errorf("version %d: %+v, next %d, cut %d, %v", version, s.Meta, next, cut, err)
		}
		if s, _, cut, err = readLog("log", file[:len(file)-1]); err != nil || cut == 0 || s.Meta.MyID != "me" {
			t.Errorf("version %d with a torn end: %+v, cut %d, %v", version, s.Meta, cut, err)
		}
	}
}

func TestLogOfANewerVersionIsNotCalledDamaged(t *testing.T) {
	file := golden.Bytes(t, "log/file-log", wire.BatchVersion)
	file[len(frameFamily)] = '9'
	_, _, _, err := readLog("log", file)
	if _, ok := errors.AsType[*NewerError](err); !ok || !strings.Contains(err.Error(), "has version 9") {
		t.Errorf("got %v", err)
	}
}
