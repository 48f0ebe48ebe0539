package configs

import (
	"fmt"
	"testing"
)

func TestStrictModeExcludesOtherDirectives(t *testing.T) {
	for lines, want := range map[string]error{
		"min-sync-replicas 1\nrepl-diskless-load swapdb":            nil,
		"min-sync-replicas 0\ncluster-enabled yes":                  nil,
		"min-sync-replicas 1\ncluster-enabled yes":                  nil,
		"min-sync-replicas 1\nrepl-diskless-load flush-before-load": errStrictFlush,

		"sync-serve-alone yes\nmin-sync-replicas 1\nappendonly yes": nil,
		"sync-serve-alone yes\nmin-sync-replicas 0":                 nil,
		"sync-serve-alone yes\nmin-sync-replicas 1":                 errAloneWithoutAOF,
		"sync-serve-alone yes\nmin-sync-replicas 2\nappendonly yes": errAloneWithMore,
		"sync-serve-alone yes\ncluster-enabled yes":                 errAloneInShard,
	} {
		c, err := loadText(t, lines+"\n")
		if err == nil {
			err = c.CheckStrict()
		}
		if fmt.Sprint(err) != fmt.Sprint(want) {
			t.Errorf("%q: %v, want %v", lines, err, want)
		}
	}
}
