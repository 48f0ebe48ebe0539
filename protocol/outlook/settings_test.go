package outlook

import (
	"slices"
	"testing"
)

func TestDifferencesInEvictableDatabases(t *testing.T) {
	with := func(list string) Settings {
		return SettingsOf(func(name string) string { return map[string]string{EvictableDatabases: list}[name] })
	}
	older := with(AllDatabases)
	clear(older[slices.Index(Directives(), EvictableDatabases):])
	for name, c := range map[string]struct {
		replica, primary Settings
		differs          bool
	}{
		"the same list":                   {with("1"), with("1"), false},
		"another list":                    {with("1 2"), with("1"), true},
		"an older replica, and a list":    {older, with("1"), true},
		"a stock replica, and a list":     {Settings{}, with("1"), true},
		"an older replica, and no list":   {older, with(AllDatabases), false},
		"a primary that does not tell it": {with("1"), Settings{}, false},
	} {
		if got := c.replica.Differences(&c.primary); slices.Contains(got, EvictableDatabases) != c.differs {
			t.Errorf("%s: the differences are %v", name, got)
		}
	}
}
