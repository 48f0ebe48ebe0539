package traffic

import "testing"

func TestMiscountsAreNoticed(t *testing.T) {
	for name, c := range map[string]struct {
		before, result int64
		after          string
		fails          bool
	}{
		"the unanswered increment has not run": {5, 6, "6", false},
		"it has run":                           {6, 7, "7", false},
		"it has run twice":                     {7, 8, "8", true},
		"an answered one is lost":              {4, 5, "5", true},
		"this one runs twice":                  {5, 7, "7", true},
		"this one runs again after its reply":  {5, 6, "7", true},
	} {
		account := NewAccount(name)
		for range 5 {
			account.Counted(account.Begin())
		}
		account.Begin() // This call gets no reply.
		account.Begin()
		countBetween(account, c.before, c.result, c.after)
		if o := account.Outcome(); o.Flawless() == c.fails {
			t.Errorf("%+v", o)
		}
	}
}
