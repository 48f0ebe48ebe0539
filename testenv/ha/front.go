package ha

import (
	"net"
	"os"
	"path/filepath"
	"strings"
)

// frontOffset is the distance from the first server's port to the front port, if Options.Port is set.
const frontOffset = servers

// addFront gives the fleet a front port. first is the first server's port.
func (f *Fleet) addFront(first int) error {
	near, err := f.Options.portsNear(frontOffset, first)
	if err != nil {
		return err
	}
	f.Front = f.node("front", 0, near[0])
	return os.MkdirAll(filepath.Dir(f.Log(f.Front)), 0o755)
}

// arguments returns what a node's program is started with. The front port has no configuration file.
func (f *Fleet) arguments(n *Node) []string {
	if n != f.Front {
		return []string{f.config(n)}
	}
	_, port, _ := net.SplitHostPort(n.Addr)
	return append([]string{
		"front", "--keep-sessions", "--port", port, "--name", Name, "--sentinels", strings.Join(f.SentinelAddrs(), ","),
	}, f.Options.FrontArguments...)
}
