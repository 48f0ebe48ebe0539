package sorting

import (
	"bytes"
	"testing"
)

// TestADestinationIsNoOption checks that a STORE destination named like an option is not mistaken for one, so that ACLs
// check the key that is written: the last destination.
func TestADestinationIsNoOption(t *testing.T) {
	for call, want := range map[string]string{
		"SORT k STORE get STORE last":         "last",
		"SORT k STORE by STORE last":          "last",
		"SORT k STORE limit ALPHA STORE last": "last",
		"SORT k STORE store ALPHA":            "store",
		"SORT k GET store ALPHA":              "k",
	} {
		argv := bytes.Fields([]byte(call))
		keys, err := sortKeys(argv, nil)
		if got := string(argv[keys[len(keys)-1].Index]); err != nil || got != want {
			t.Errorf("%s: the last key is %s, want %s; %v", call, got, want, err)
		}
	}
}
