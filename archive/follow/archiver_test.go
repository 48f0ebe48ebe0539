package follow

import (
	"strings"
	"testing"

	"valkey/cli/sentinels"
)

func TestNameChoosesAFleetOrItsCluster(t *testing.T) {
	all := []sentinels.Row{{"name": "a", "shard-cluster": "1"}, {"name": "b", "shard-cluster": "1"}, {"name": "c"}}
	for _, c := range []struct {
		watched    []sentinels.Row
		name, want string
	}{{all, "", "a b c"}, {all, "b", "a b"}, {all, "c", "c"}, {all, "removed", ""}, {all[:2], "removed", "a b"}} {
		if got, err := PrimariesAmong(c.watched, c.name); strings.Join(got, " ") != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%q among %v gives %q: %v", c.name, c.watched, got, err)
		}
	}
}
