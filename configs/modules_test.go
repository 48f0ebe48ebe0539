package configs

import (
	"strings"
	"testing"

	"valkey/internal/vfs"
)

func TestModuleLines(t *testing.T) {
	for _, c := range []struct{ file, capacity, refusal, warning string }{
		{file: "loadmodule BF", capacity: "100"},
		{file: "bf.bloom-capacity 5\nloadmodule /usr/lib/valkey/libvalkey_bloom.so", capacity: "5"},
		{file: "loadmodule bf\nloadmodule ./libvalkey_bloom.so", capacity: "100", warning: "Module name is busy"},
		{file: "loadmodule redisbloom.so OTHER 1 INITIAL_SIZE 9", capacity: "9", warning: "have no effect"},
		{file: "loadmodule json"},
		{file: "loadmodule search --reader-threads many", refusal: "integer"},
		{file: "loadmodule json\nbf.bloom-capacity 5", refusal: "Add the line: loadmodule bf"},
	} {
		fsys := vfs.NewMem()
		put(t, fsys, "f", c.file)
		config, err := Load(Source{FS: fsys, Dir: "/", Args: []string{"f"}})
		if err != nil {
			if c.refusal == "" || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%q: %v", c.file, err)
			}
			continue
		}
		var capacity string
		for _, s := range config.Get("bf.*capacity") {
			capacity = s.Value
		}
		settable := config.Set([]Setting{{"bf.bloom-capacity", "7"}}, Situation{}) == nil
		warnings := strings.Join(config.Warnings, "\n")
		asWanted := capacity == c.capacity && settable == (capacity != "")
		if c.refusal != "" || !asWanted || !strings.Contains(warnings, c.warning) {
			t.Errorf("%q: capacity %q, settable %v, warnings %q", c.file, capacity, settable, warnings)
		}
	}
}

func TestSettingsOfValkeySearch(t *testing.T) {
	fsys := vfs.NewMem()
	put(t, fsys, "f", "search.high-priority-weight 50\nloadmodule libsearch.so --use-coordinator --reader-threads 3\n")
	c, err := Load(Source{FS: fsys, Dir: "/", Args: []string{"f"}})
	if err != nil {
		t.Fatal(err)
	}
	if c.SearchHighPriorityWeight != 50 || !c.SearchUseCoordinator || c.SearchReaderThreads != 3 {
		t.Errorf("got %+v, %+v", c.SearchSettings, c.SearchInternals)
	}
	setting := Setting{"search.info-developer-visible", "yes"}
	if err := c.Set([]Setting{setting}, Situation{}); err != nil || c.Get(setting.Name)[0] != setting {
		t.Errorf("%v: %v", setting, err)
	}
}

// TestRewriteKeepsModules: a rewrite adds the command line's modules to the file, once, so that the file loads without
// those arguments.
func TestRewriteKeepsModules(t *testing.T) {
	fsys := vfs.NewMem()
	put(t, fsys, "f", "loadmodule json\n")
	c, err := Load(Source{FS: fsys, Dir: "/", Args: []string{"f", "--loadmodule", "bf", "--bf.bloom-capacity", "5"}})
	if err != nil {
		t.Fatal(err)
	}
	text := c.rewritten(c.rewritten("loadmodule json\n", false), false)
	for _, line := range []string{"loadmodule json\n", "loadmodule bf\n", "bf.bloom-capacity 5\n"} {
		if strings.Count(text, line) != 1 {
			t.Errorf("%q is not once in:\n%s", line, text)
		}
	}
}
