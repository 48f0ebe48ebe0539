package configs

import (
	"strings"
	"testing"

	"valkey/internal/vfs"
)

func loadRedisFile(t *testing.T, text string) (*Config, error) {
	t.Helper()
	fsys := vfs.NewMem()
	put(t, fsys, "f", text)
	return Load(Source{FS: fsys, Dir: "/", Args: []string{"f"}})
}

func mustLoadRedisFile(t *testing.T, text string) *Config {
	t.Helper()
	c, err := loadRedisFile(t, text)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSettingsOfRedisModules(t *testing.T) {
	for file, want := range map[string]Setting{
		"loadmodule search\nsearch-default-dialect 1":                          {"search.default-dialect", "2"},
		"loadmodule redisearch.so":                                             {"search.default-dialect", "1"},
		"loadmodule redisearch.so NOGC MAXSEARCHRESULTS 9 default_dialect 3":   {"search-default-dialect", "3"},
		"search-default-dialect 4\nloadmodule redisearch.so DEFAULT_DIALECT 3": {"search.default-dialect", "4"},
		"loadmodule redisearch.so\nsearch-default-dialect 9":                   {"search.default-dialect", "1"},
		"loadmodule redisearch.so TIMEOUT 0":                                   {"search.default-timeout-ms", "60000"},
		"loadmodule redisearch.so MAXEXPANSIONS 9999999":                       {"search.max-term-expansions", "100000"},
		"loadmodule redisearch.so\nsearch-default-scorer TFIDF":                {"search.default-scorer", "TFIDF"},
		"loadmodule redisbloom.so\nbf-error-rate 0.0001":                       {"bf.bloom-fp-rate", "0.0001"},
		"loadmodule redisbloom.so\nbf.bloom-memory-usage-limit 5":              {"bf.bloom-memory-usage-limit", "5"},
	} {
		if got := mustLoadRedisFile(t, file).Get(want.Name); len(got) != 1 || got[0] != want {
			t.Errorf("%q: %v, want %v", file, got, want)
		}
	}
}

func TestARewriteKeepsWhatRedisNamesHaveSet(t *testing.T) {
	for _, file := range []string{"loadmodule redisearch.so\n", "loadmodule redisearch.so\nsearch-default-dialect 3\n"} {
		c := mustLoadRedisFile(t, file)
		text := c.rewritten(file, false)
		if !strings.HasPrefix(text, file) || strings.Contains(text, "search.default") {
			t.Errorf("%q no longer serves Redis:\n%s", file, text)
		}
		for _, dialect := range []string{"2", "4", "1", "3"} {
			want := Setting{"search-default-dialect", dialect}
			if err := c.Set([]Setting{want}, Situation{}); err != nil {
				t.Fatal(err)
			}
			text = c.rewritten(text, false)
			if c = mustLoadRedisFile(t, text); c.Get(want.Name)[0] != want {
				t.Errorf("%v is lost in:\n%s", want, text)
			}
		}
	}
}

func TestTimeSeriesGetsItsDirectivesAsArguments(t *testing.T) {
	const file = "ts-retention-policy 5000\nloadmodule /lib/redistimeseries.so retention_policy 1\n" +
		"timeseries.ts-duplicate-policy last\nts-compaction-policy \"\"\n"
	c := mustLoadRedisFile(t, file)
	if got := strings.Join(c.ArgumentsOf(c.Libraries[0]), " "); got != "retention_policy 5000 DUPLICATE_POLICY last" {
		t.Errorf("the arguments are %s", got)
	}
	if err := c.CheckTaken(); err != nil || len(c.Warnings) > 0 || !strings.HasPrefix(c.rewritten(file, false), file) {
		t.Errorf("%v, warnings %q, rewritten:\n%s", err, c.Warnings, c.rewritten(file, false))
	}
}

func TestShortfallsAreNamed(t *testing.T) {
	for name, short := range redisShortfalls {
		if c := mustLoadRedisFile(t, name+" "+quote(short.same)); len(c.Warnings) > 0 {
			t.Errorf("%s: %q", name, c.Warnings)
		}
		c, err := loadRedisFile(t, name+" 7")
		if (err != nil) != short.refused || err == nil && !strings.Contains(strings.Join(c.Warnings, ""), short.instead) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSkippedArgumentsNameTheirConsequence(t *testing.T) {
	c := mustLoadRedisFile(t, "loadmodule redisearch.so NOGC BM25STD_TANH_FACTOR 8 ON_TIMEOUT RETURN")
	for _, name := range []string{"search-bm25std-tanh-factor", "search-on-timeout"} {
		if !strings.Contains(strings.Join(c.Warnings, ""), redisShortfalls[name].instead) {
			t.Errorf("nothing about %s in %q", name, c.Warnings)
		}
	}
}

func TestStockFilesOfRedisStart(t *testing.T) {
	file := "backupdirname backupdir\nbackup-sealed-ttl 0\nstream-stats no\nnotify-keyspace-events KEhST\n"
	for name := range strings.FieldsSeq("rediscompat redisearch redistimeseries rejson redisbloom redisgears") {
		file += "loadmodule /opt/redis-stack/lib/" + name + ".so\n"
	}
	for _, l := range mustLoadRedisFile(t, file).Libraries {
		if l.Without == "" {
			t.Errorf("the start needs %s", l.Path)
		}
	}
}
