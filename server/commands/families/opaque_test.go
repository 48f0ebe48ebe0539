package families_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/store"
	"valkey/store/kindtest"
	"valkey/store/rdb"
)

// withLibrary is a test server with a data type registered by a fake module library.
type withLibrary struct {
	*enginetest.Server
	t       *testing.T
	library *kindtest.Library
}

func newWithLibrary(t *testing.T) withLibrary {
	s := enginetest.New(t, families.All()...)
	l, err := kindtest.NewLibrary(s.Store, "text-type")
	if err != nil {
		t.Fatal(err)
	}
	return withLibrary{s, t, l}
}

// payload returns the DUMP payload of a value of the module type typeName that holds text.
func payload(t *testing.T, typeName, text string) string {
	s := enginetest.New(t)
	l, err := kindtest.NewLibrary(s.Store, typeName)
	if err != nil {
		t.Fatal(err)
	}
	return string(rdb.DumpPayload(s.Store.DB(0).InsertOpaque(nil, s.Store.Hash(nil), l.Value(text), store.NoExpire), true))
}

// want runs command, in which a word @text stands for the payload of text. It checks a substring of the reply, the
// callbacks that the library received, and how many values the library holds.
func (s withLibrary) want(command, reply, calls string, values int) {
	s.t.Helper()
	words := strings.Fields(command)
	for i, w := range words {
		if text, ok := strings.CutPrefix(w, "@"); ok {
			words[i] = payload(s.t, "text-type", strings.ReplaceAll(text, "_", " "))
		}
	}
	s.library.Calls = nil
	got := s.Do(words...)
	called := strings.Join(s.library.Calls, ", ")
	if !strings.Contains(got, reply) || calls != "*" && called != calls || len(s.library.Texts) != values {
		s.t.Errorf("%s: %s, calls %q, %d values; want %s, %q, %d", command, got, called, len(s.library.Texts),
			reply, calls, values)
	}
}

func TestOpaqueValueIsAKeyLikeAnyOther(t *testing.T) {
	s := newWithLibrary(t)
	s.want("SELECT 2", "OK", "", 0)
	s.want("RESTORE a 0 @one", "OK", "load3 2 a", 1)
	s.want("RESTORE a 0 @no_load REPLACE", "Bad data format", "load3 2 a", 1)
	s.want("RESTORE a 9000 @two REPLACE", "OK", "load3 2 a, unlink 2 a", 1)
	s.want("TYPE a", "text-type", "", 1)
	s.want("OBJECT ENCODING a", "raw", "", 1)
	s.want("GET a", "WRONGTYPE", "", 1)
	s.want("DUMP a", "two", "save 2 a", 1)
	s.want("COPY a b DB 3", "1", "from 2 a, to 3 b", 2)
	s.want("RENAME a c", "OK", "unlink 2 a", 2)
	s.want("MOVE c 3", "1", "unlink 2 c", 2)
	s.want("SELECT 3", "OK", "", 2)
	s.want("PTTL b", "9000", "", 2)
	s.want("RESTORE d 0 @no_copy", "OK", "load3 3 d", 3)
	s.want("COPY d b REPLACE", "no copy", "from 3 d, to 3 b", 3)
	s.want("SET d text", "OK", "unlink 3 d", 2)
	s.want("SCAN 0 TYPE TEXT-TYPE MATCH b", `"b"`, "", 2)
	s.want("SCAN 0 TYPE othertype", "unknown type name", "", 2)
	if got := s.Do("SCAN", "0", "TYPE", "text-type"); strings.Contains(got, `"d"`) {
		t.Errorf("SCAN finds a string: %s", got)
	}
	s.want("MEMORY USAGE b SAMPLES 1000000", "30000", "", 2)
	s.want("DEL b", "1", "unlink 3 b", 1)
	s.Sleep(10 * time.Second)
	s.want("EXISTS c", "0", "unlink 3 c", 0)
	s.want("RESTORE a 0 @one", "OK", "load3 3 a", 1)
	s.want("FLUSHALL SYNC", "OK", "", 0)

	const missing = `key "k" in database 3 holds a value of the module type "othertype", whose module is not loaded`
	if got := s.Do("RESTORE", "k", "0", payload(t, "othertype", "v")); !strings.Contains(got, missing) {
		t.Errorf("RESTORE: %s", got)
	}
}

func TestEvictionCountsWhatALibraryFrees(t *testing.T) {
	const valueBytes, keys = 1 << 20, 50
	s := newWithLibrary(t)
	s.library.Effort = 0 // An effort of 0 makes the values be freed lazily, by Reclaim.
	s.Engine.Observers.Add(observe.Observer{When: state.Always, Memory: func() observe.Memory {
		return observe.Memory{Dataset: uint64(len(s.library.Texts)) * valueBytes}
	}})
	for i := range keys {
		s.want(fmt.Sprintf("RESTORE k%d 0 @v", i), "OK", "*", i+1)
	}
	s.Config.Maxmemory = s.Engine.Memory.Used() - 10*valueBytes + valueBytes/2
	s.Config.MaxmemoryPolicy = configs.PolicyAllkeysRandom
	s.Engine.Evictor.MakeRoom()
	if n := s.Store.DB(0).Len(); n != keys-10 || len(s.library.Texts) != n {
		t.Errorf("%d keys and %d values are left, want %d", n, len(s.library.Texts), keys-10)
	}
}

func TestOpaqueTypeNamesMustBeNew(t *testing.T) {
	s := newWithLibrary(t)
	for name, owner := range map[string]string{
		"text-type": "loaded already", "ReJSON-RL": "built-in module json", "bloomfltr": "built-in module bf",
	} {
		if _, err := kindtest.NewLibrary(s.Store, name); err == nil || !strings.Contains(err.Error(), owner) {
			t.Errorf("%s: %v", name, err)
		}
	}
	s.want("RESTORE a 0 @one", "OK", "*", 1)
	if s.Store.RemoveOpaqueType(s.library) {
		t.Error("a type with a value was removed")
	}
	s.want("DEL a", "1", "*", 0)
	if !s.Store.RemoveOpaqueType(s.library) || s.Store.OpaqueType(s.library.ID()) != nil {
		t.Error("a type without a value stays")
	}
}
