//go:build dist

package installed

import (
	"errors"
	"math/rand/v2"
	"net/netip"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// A packet takes packetDelay in each direction, give or take packetJitter.
	packetDelay  = 20 * time.Millisecond
	packetJitter = 10 * time.Millisecond

	tunnelName        = "delay"
	packetBytesMax    = 1500
	delayedPacketsMax = 4096
)

// tunnels has a TUN device in each machine, by the machine's address.
type tunnels map[netip.Addr]*os.File

type packet struct {
	bytes []byte
	due   time.Time
}

// delayPackets delays all traffic between the machines of nodes, on open connections too. Not every kernel has netem,
// so their routes lead through this process.
func delayPackets(t *testing.T, nodes []*node) (lift func()) {
	t.Helper()
	all := tunnels{}
	for _, n := range nodes {
		all[netip.MustParseAddr(n.ip)] = n.namespace().openTunnel()
	}
	var running sync.WaitGroup
	for _, tunnel := range all {
		packets := make(chan packet, delayedPacketsMax)
		running.Go(func() { collect(tunnel, packets) })
		running.Go(func() { all.deliver(packets) })
	}
	route := func(verb string) {
		for _, n := range nodes {
			for _, other := range without(nodes, n) {
				n.namespace().run("ip", "route", verb, other.ip, "dev", tunnelName, "src", n.ip)
			}
		}
	}
	route("add")
	return func() {
		route("delete")
		for _, tunnel := range all {
			if err := tunnel.Close(); err != nil {
				t.Error(err)
			}
		}
		running.Wait()
	}
}

// collect reads a machine's packets until its tunnel is closed.
func collect(tunnel *os.File, packets chan<- packet) {
	defer close(packets)
	for {
		buffer := make([]byte, packetBytesMax)
		n, err := tunnel.Read(buffer)
		if err != nil {
			return
		}
		packets <- packet{buffer[:n], time.Now().Add(packetDelay - packetJitter + rand.N(2*packetJitter))}
	}
}

// deliver passes packets on in their order, each when it is due.
func (all tunnels) deliver(packets <-chan packet) {
	const destinationOffset = 16 // in the header of IPv4
	for p := range packets {
		<-time.After(time.Until(p.due))
		if tunnel := all[netip.AddrFrom4([4]byte(p.bytes[destinationOffset:]))]; tunnel != nil {
			_, _ = tunnel.Write(p.bytes) // TCP repeats a lost packet.
		}
	}
}

// openTunnel makes a device that lasts until its file is closed.
func (ns namespace) openTunnel() (tunnel *os.File) {
	var err error
	var opening sync.WaitGroup
	opening.Go(func() {
		runtime.LockOSThread() // The thread enters the namespace, and ends with this goroutine.
		tunnel, err = enterAndOpenTunnel(ns.path)
	})
	opening.Wait()
	if err != nil {
		ns.t.Fatal(err)
	}
	// While the routes change, a packet may come by another device than its answer takes.
	ns.run("sh", "-c", "echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter")
	ns.run("ip", "link", "set", tunnelName, "up")
	return tunnel
}

func enterAndOpenTunnel(path string) (*os.File, error) {
	network, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer network.Close()
	if err := unix.Setns(int(network.Fd()), unix.CLONE_NEWNET); err != nil {
		return nil, err
	}
	request, err := unix.NewIfreq(tunnelName)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), tunnelName), nil
}
