package sentinels

import (
	"fmt"
	"io"
	"strings"
	"time"

	"valkey/cli/client"
)

// retiredWait is short, because the old server's machine is usually gone, and then each `status` waits that long.
const retiredWait = 500 * time.Millisecond

// warnOfRetired names an old server that runs after the end of the move. The sentinels see it only while it follows
// the primary. Outside strict mode it may be a server of the fleet again.
func (g *Group) warnOfRetired(w io.Writer, primary Row) {
	address, code := primary["moved-from"], "["+string(client.OldServerBack)+"]"
	isKeptOut := address != "" && primary.Int("min-sync-replicas") > 0
	if !isKeptOut || strings.Contains(primary["warnings"], code) || !g.runsAt(address) {
		return
	}
	fmt.Fprintf(w, "%s: warning: the old server %s runs after the end of the move, so its clients may read frozen "+
		"data, and their writes do not reach the fleet; stop and disable it, or if another server has that address now, "+
		"send each sentinel SENTINEL SET %[1]s rename-command MOVED-FROM MOVED-FROM %[3]s\n",
		primary["name"], address, code)
}

// runsAt reports whether a server replies at address, even with an error. It sends no password, since the address may
// be somebody else's by now.
func (g *Group) runsAt(address string) bool {
	t := g.Server(rowAt(address))
	t.Timeout = retiredWait
	conn, err := client.Dial(&t)
	if err != nil {
		return false
	}
	defer conn.Close()
	conn.SetPatience(retiredWait)
	_, err = conn.Do("PING")
	return err == nil
}
