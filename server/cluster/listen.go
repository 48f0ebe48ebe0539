package cluster

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"valkey/server/cluster/core"
)

// acceptPause is the wait after a failed accept, whose likeliest cause is a lack of file descriptors.
const acceptPause = 100 * time.Millisecond

// Listen opens the bus port on the addresses of bind. Connections wait there until the node joins the bus.
func (n *Node) Listen() error {
	port := strconv.FormatInt(n.busPort(), 10)
	for _, bind := range n.Config.Bind {
		host, optional := strings.CutPrefix(bind, "-")
		network := "tcp4"
		if strings.Contains(host, ":") {
			network = "tcp6"
		}
		ln, err := net.Listen(network, net.JoinHostPort(strings.TrimSuffix(host, "*"), port))
		switch {
		case err == nil:
			n.listeners = append(n.listeners, ln)
		case errors.Is(err, syscall.EAFNOSUPPORT), optional && errors.Is(err, syscall.EADDRNOTAVAIL):
		default:
			// Matched by Valkey's test suite: "Failed listening on port".
			n.Log.Warn().Msgf("Failed listening on port %s for the cluster bus", port)
			return fmt.Errorf("cannot open the cluster bus; cluster-port chooses another port: %w", err)
		}
	}
	if len(n.listeners) == 0 {
		return errors.New("the cluster bus has no address to listen on: set bind")
	}
	return nil
}

// listeningPort returns the port that the bus listens on, which does not change with CONFIG SET port.
func (n *Node) listeningPort() int64 {
	if len(n.listeners) == 0 {
		return n.busPort()
	}
	return int64(n.listeners[0].Addr().(*net.TCPAddr).Port)
}

// listensOn reports whether the bus listens on ip. If the machine's addresses cannot be listed, a wildcard listener is
// assumed to cover ip.
func (n *Node) listensOn(ip net.IP) bool {
	own, err := net.InterfaceAddrs()
	isOwn := err != nil || ip.IsLoopback() || slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(ip)
	})
	return slices.ContainsFunc(n.listeners, func(ln net.Listener) bool {
		bound := ln.Addr().(*net.TCPAddr).IP
		return bound.Equal(ip) || bound.IsUnspecified() && isOwn
	})
}

func (n *Node) accept(ln net.Listener) {
	for {
		conn, err := ln.Accept()
		if err != nil {
			select {
			case <-n.Context.Done():
				return
			case <-time.After(acceptPause):
				continue
			}
		}
		var l *link
		n.locked(func() {
			if len(n.links) < linksMax {
				n.lastIn--
				l = n.newLink(n.lastIn)
				n.step(core.Accepted{Link: l.id, LocalIP: ipOf(conn.LocalAddr()), RemoteIP: ipOf(conn.RemoteAddr())})
			}
		})
		if l == nil {
			conn.Close()
			continue
		}
		n.running.Go(func() { n.serve(l, conn) }) // Close waits for this goroutine, which ends with the link.
	}
}

func ipOf(a net.Addr) string { return a.(*net.TCPAddr).IP.String() }
