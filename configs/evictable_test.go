package configs

import (
	"strings"
	"testing"

	"valkey/internal/vfs"
)

func TestEvictableDatabases(t *testing.T) {
	const strict = "cluster-enabled yes\nmin-sync-replicas 1\n"
	for _, c := range []struct{ file, args, want, refusal string }{
		{want: "all"},
		{file: "evictable-databases 2 1 02", want: "1 2"},
		{file: `evictable-databases "15 0"`, want: "0 15"},
		{file: "evictable-databases 1\nevictable-databases ALL", want: "all"},
		{file: "evictable-databases 1", args: "--evictable-databases 3 2", want: "2 3"},
		{file: "evictable-databases 20\ndatabases 21", want: "20"},
		{file: "evictable-databases 20", args: "--databases 21", want: "20"},
		{file: strict + "evictable-databases 15", want: "15"},
		{file: "evictable-databases 1 16", refusal: "names database 16, but the highest is 15"},
		{file: "evictable-databases 4\ndatabases 4", refusal: "names database 4, but the highest is 3"},
		{file: "cluster-enabled yes\nevictable-databases 1", refusal: "raise the directive cluster-databases"},
		{file: "evictable-databases all 1", refusal: `"all" is no such number`},
		{file: "evictable-databases 1,2", refusal: `"1,2" is no such number`},
		{file: "evictable-databases -1", refusal: `"-1" is no such number`},
		{file: "evictable-databases 99999999999", refusal: "is no such number"},
		{file: `evictable-databases ""`, refusal: "noeviction"},
	} {
		src := Source{FS: vfs.NewMem(), Dir: "/srv", Args: append([]string{"main"}, strings.Fields(c.args)...)}
		put(t, src.FS, "/srv/main", c.file+"\n")
		loaded, err := Load(src)
		if c.refusal != "" || err != nil {
			if c.refusal == "" || err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%q %s: the error is %v, want %q", c.file, c.args, err, c.refusal)
			}
			continue
		}
		if got := loaded.Get("evictable-databases")[0].Value; got != c.want {
			t.Errorf("%q %s gives %q, want %q", c.file, c.args, got, c.want)
		}
	}
}

func TestEvictableDatabasesAreRewrittenOnlyIfUsed(t *testing.T) {
	if text := rewriteKeepingValues(t, "evictable-databases 2 1\n", ""); !strings.Contains(text, "databases 1 2\n") {
		t.Errorf("the list is lost:\n%s", text)
	}
	if text := rewriteKeepingValues(t, "evictable-databases all\n", ""); strings.Contains(text, "evictable") {
		t.Errorf("an earlier release would refuse:\n%s", text)
	}
	rewriteKeepingValues(t, "include base\nevictable-databases all\n", "evictable-databases 1\n")
}
