package ha

import (
	"net"
	"os"
	"path/filepath"
	"strings"
)

// frontOffset lies between the first server's port and the front port, in a fleet with chosen ports.
const frontOffset = servers

// addFront gives the fleet a front port. taken are the other nodes' ports, which are still free.
func (f *Fleet) addFront(taken []int) error {
	port := 0
	if f.Options.Port != 0 {
		if near, err := listenAll(taken[0] + frontOffset); err == nil {
			port = near[0]
		}
	}
	all, err := listenAll(append(taken, port)...)
	if err != nil {
		return err
	}
	f.Front = f.node("front", 0, all[len(taken)])
	return os.MkdirAll(filepath.Dir(f.Log(f.Front)), 0o755)
}

// arguments returns what a node's program is started with. The front port has no configuration file.
func (f *Fleet) arguments(n *Node) []string {
	if n != f.Front {
		return []string{f.config(n)}
	}
	_, port, _ := net.SplitHostPort(n.Addr)
	return []string{
		"front", "--keep-sessions", "--port", port, "--name", Name, "--sentinels", strings.Join(f.SentinelAddrs(), ","),
	}
}
