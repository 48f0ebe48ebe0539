package upgrade

import (
	"slices"
	"testing"

	"valkey/configs"
)

var redisNames = []configs.LoadedModule{
	{Module: &configs.BloomModule, Path: "redisbloom.so"}, {Module: &configs.SearchModule, Path: "redisearch.so"},
}

func TestOnlyAffectedUsersAreNamed(t *testing.T) {
	const reads = "user u on nopass ~a* &* -@all +@read"
	for name, c := range map[string]struct {
		lines    []string
		affected bool
	}{
		"reads":                        {[]string{reads}, true},
		"all commands":                 {[]string{"user u on nopass ~* &* +@all"}, false},
		"no writes":                    {[]string{"user u on nopass ~* &* +@all -@write"}, false},
		"another selector has them":    {[]string{reads + " (~a* resetchannels -@all +@search)"}, false},
		"a role has them":              {[]string{"role r ~* -@all +@search", reads + " role=r"}, false},
		"the other has different keys": {[]string{reads + " (~b* resetchannels -@all +@search)"}, true},
		"the other has one database":   {[]string{reads + " (~* resetchannels db=1 -@all +@search)"}, true},
	} {
		found := (&Server{Modules: redisNames, Users: c.lines}).Findings()
		if (len(found) > 0) != c.affected {
			t.Errorf("%s: %v", name, found)
		}
	}
}

// The lines come from another server, so any text must be tolerated.
func FuzzUsers(f *testing.F) {
	f.Add("user u on #00 ~* +@read (~a -@all +@fast) () role=r")
	f.Add("role r ( + - ) +@")
	f.Fuzz(func(t *testing.T, line string) {
		a, ok := parseAccount(line)
		if ok && slices.ContainsFunc(a.selectors, func(s selector) bool { return slices.Contains(s, "") }) {
			t.Errorf("%q has an empty rule", line)
		}
		if found := (&Server{Modules: redisNames, Users: []string{line}}).Findings(); len(found) > 1 {
			t.Errorf("%q gives %v", line, found)
		}
	})
}
