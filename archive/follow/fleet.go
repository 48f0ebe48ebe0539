package follow

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
	"valkey/configs"
	"valkey/protocol/syncset"
)

// silenceMax is how long a primary may be silent before the sentinels are asked again. It stamps every second.
const silenceMax = 2500 * time.Millisecond

func server(g *sentinels.Group, host string, port int) *remote.Node {
	return &remote.Node{Kind: "server", Target: g.Server(sentinels.Row{"ip": host, "port": strconv.Itoa(port)})}
}

// Primary returns the server that the sentinels name, without connecting to it.
func Primary(g *sentinels.Group) (*remote.Node, error) {
	host, port, err := g.Primary()
	if err != nil {
		return nil, err
	}
	n := server(g, host, port)
	n.Patience = silenceMax
	return n, nil
}

// refresh reads the primary's INFO, and fails unless it commits writes.
func refresh(primary *remote.Node) error {
	v, err := primary.Repeatable("INFO", "server", "replication", "cluster")
	if err != nil {
		return err
	}
	info := sentinels.Info(v)
	primary.Info = info
	switch {
	case info["sync_state"] == "":
		return fmt.Errorf("%s is not in strict mode, which an archive needs: see min-sync-replicas", primary)
	case info["sync_state"] != string(syncset.Leading) || info.Int("sync_lease_ms") == 0:
		return fmt.Errorf("%s commits no writes: %s", primary, cmp.Or(info["sync_obstacle"], "it is not the primary"))
	}
	return nil
}

// libraries names the C modules of a server, whose commands no replay knows.
func libraries(n *remote.Node) (names []string) {
	info, _ := n.Repeatable("INFO", "modules") // The link reports a primary that fails.
	for _, m := range moduleLine.FindAllStringSubmatch(info.Str, -1) {
		isBuiltIn := func(own *configs.Module) bool { return strings.HasSuffix(strings.ToLower(m[1]), own.Name) }
		if m[1] != "lua" && !slices.ContainsFunc(configs.Modules(), isBuiltIn) {
			names = append(names, m[1])
		}
	}
	return names
}

var moduleLine = regexp.MustCompile(`(?m)^module:name=([^,]+)`)
