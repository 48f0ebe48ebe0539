package configs

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"valkey/internal/vfs"
)

func loadFiles(t *testing.T, main, included string) *Config {
	t.Helper()
	fsys := vfs.NewMem()
	put(t, fsys, "f", main)
	put(t, fsys, "g", included)
	c, err := Load(Source{FS: fsys, Dir: "/", Args: []string{"f"}})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestLibrariesThatMayBeSkipped(t *testing.T) {
	for text, skippable := range map[string]bool{
		"loadmodule /lib/x.so a b":                               false,
		"loadmodule /lib/redistimeseries.so":                     true,
		"loadmodule /lib/libvalkey_ldap.so":                      true,
		"loadmodule /lib/libvalkey_ldap.so arg":                  false,
		"loadmodule /lib/libvalkey_ldap.so\nldap.servers server": false,
	} {
		if l := loadFiles(t, text, "").Libraries; len(l) != 1 || (l[0].Without != "") != skippable {
			t.Errorf("%q: %+v", text, l)
		}
	}
}

func TestRewriteFollowsLibraries(t *testing.T) {
	const old = "loadmodule a.so 1\nloadmodule gone.so\nloadmodule json\nloadmodule libvalkey_ldap.so\ninclude g\n"
	c := loadFiles(t, old, "loadmodule included.so\n")
	c.LoadedLibraries = func() []Library {
		return []Library{{Path: "a.so", Args: []string{"2 3"}}, {Path: "included.so"}, {Path: "new.so"}}
	}
	c.NoteUnloaded("gone.so")
	const want = "loadmodule a.so \"2 3\"\n\nloadmodule json\nloadmodule libvalkey_ldap.so\ninclude g\n\n" +
		rewriteMark + "\nloadmodule new.so\n"
	got := c.rewritten(c.rewritten(old, false), false)
	if !strings.HasPrefix(got, want) || strings.Count(got, "loadmodule") != 4 {
		t.Errorf("got:\n%s", got)
	}
}

func kept[T comparable](value *T) Access[T] {
	return Access[T]{Get: func() T { return *value }, Set: func(v T) error { *value = v; return nil }}
}

func TestLibraryDirectives(t *testing.T) {
	const old = "loadmodule m.so\nm.flags a\nM.flags a b\nm.text line\ninclude g\n"
	c := loadFiles(t, old, "m.size 1kb\n")
	var text string
	var flags int32
	var size uint64
	applied := 0
	apply := NewApplier(func() error {
		applied++
		if text == "bad" {
			return errors.New("no")
		}
		return nil
	})
	err := errors.Join(
		c.AddDirective("m", "text", 0, TextValue("", kept(&text)), apply),
		c.AddDirective("m", "flags", 0, ChoiceValue(0, []Choice{{"a", 1}, {"b", 2}}, true, kept(&flags)), apply),
		c.AddDirective("m", "size", Hidden, UnsignedValue(0, 0, 1<<20, true, kept(&size)), nil))
	if err != nil || c.CheckTaken() == nil {
		t.Fatal(err)
	}
	unused, err := c.InitDirectives("m", []Setting{{"m.text", "given"}, {"port", "1"}})
	if err != nil || len(unused) != 1 || c.CheckTaken() != nil {
		t.Fatal(unused, err)
	}
	for _, refused := range [][]Setting{
		{{"m.flags", "a"}, {"m.size", "2mb"}}, {{"m.flags", "a"}, {"hz", "x"}}, {{"m.size", "1"}, {"m.text", "bad"}},
	} {
		err := c.Set(refused, Situation{})
		if got := fmt.Sprint(c.Get("m.*", "m.size")); err == nil || got != "[{m.flags a b} {m.size 1024} {m.text given}]" {
			t.Errorf("%v: %v, and then %s", refused, err, got)
		}
	}
	applied = 0
	err = c.Set([]Setting{{"m.flags", "b"}, {"m.text", "x y"}, {"m.size", "0"}}, Situation{})
	if err != nil || applied != 1 {
		t.Errorf("%v, applied %d times", err, applied)
	}
	got := c.rewritten(old, false)
	for _, line := range []string{"\nm.flags b\n", "\nm.text \"x y\"\n", "\nm.size 0\n"} {
		if !strings.Contains(got, line) {
			t.Errorf("%q is not in:\n%s", line, got)
		}
	}
	c.RemoveDirectives("m")
	if got := c.rewritten(got, false); strings.Contains(got, "\nm.") || len(c.Get("m.*")) > 0 {
		t.Errorf("without the library:\n%s", got)
	}
}

// TestLibraryInPlaceOfABuiltInModule checks that a module library with an unrecognized file name still gets the
// settings of the built-in module whose name it registers.
func TestLibraryInPlaceOfABuiltInModule(t *testing.T) {
	c := loadFiles(t, "loadmodule /lib/real-bloom.so\nbf.bloom-capacity 5\n", "")
	var capacity int64
	if err := c.AddDirective("bf", "bloom-capacity", 0, NumberValue(1, 1, 9, false, kept(&capacity)), nil); err != nil {
		t.Fatal(err)
	}
	_, err := c.InitDirectives("bf", nil)
	if err = errors.Join(err, c.CheckTaken()); err != nil || capacity != 5 || c.HasModule(&BloomModule) {
		t.Errorf("capacity %d, %v", capacity, err)
	}
}
