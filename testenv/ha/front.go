package ha

import (
	"net"
	"os"
	"path/filepath"
	"strings"
)

const (
	// frontOffset is the distance from the first server's port to the front port, if Options.Port is set.
	frontOffset = servers
	// clusterFrontOffset is that distance for a front port with --cluster, whose ports must lie beyond all servers'.
	clusterFrontOffset = 500
)

// addFront gives the fleet a front port. first is the first server's port.
func (f *Fleet) addFront(first int) error {
	port, err := f.Options.frontPort(first)
	if err != nil {
		return err
	}
	f.Front = f.node("front", 0, port)
	return os.MkdirAll(filepath.Dir(f.Log(f.Front)), 0o755)
}

func (o Options) frontPort(first int) (int, error) {
	if o.FrontShards > 0 {
		return reserveRange(first+clusterFrontOffset, o.FrontShards)
	}
	near, err := o.portsNear(frontOffset, first)
	if err != nil {
		return 0, err
	}
	return near[0], nil
}

// arguments returns what a node's program is started with. The front port has no configuration file.
func (f *Fleet) arguments(n *Node) []string {
	if n != f.Front {
		return []string{f.config(n)}
	}
	_, port, _ := net.SplitHostPort(n.Addr)
	arguments := []string{
		"front", "--keep-sessions", "--port", port, "--name", Name, "--sentinels", strings.Join(f.SentinelAddrs(), ","),
	}
	if f.Options.FrontShards > 0 {
		arguments = append(arguments, "--cluster")
	}
	return append(arguments, f.Options.FrontArguments...)
}
