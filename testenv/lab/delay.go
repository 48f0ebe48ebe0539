package lab

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"os/exec"
	"sync"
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

// Delay slows all traffic between the hosts, on open connections too. Not every kernel has netem, so their routes lead
// through this process.
func Delay(hosts []*Host) (repair Repair, err error) {
	all := tunnels{}
	for _, h := range hosts {
		if all[h.IP], err = h.addTunnel(); err != nil {
			return nil, errors.Join(err, all.close())
		}
	}
	var running sync.WaitGroup // The goroutines end when the tunnels are closed.
	for _, tunnel := range all {
		packets := make(chan packet, delayedPacketsMax)
		running.Go(func() { collect(tunnel, packets) })
		running.Go(func() { all.deliver(packets) })
	}
	repair = func() error {
		defer running.Wait()
		return errors.Join(route("delete", hosts), all.close())
	}
	return repair, route("add", hosts)
}

// route adds or deletes the routes through the tunnels.
func route(verb string, hosts []*Host) error {
	return Each(hosts, func(h *Host) error {
		var commands []string
		for _, other := range hosts {
			if other != h {
				commands = append(commands, fmt.Sprintf("route %s %v dev %s src %v", verb, other.IP, tunnelName, h.IP))
			}
		}
		return configureLinks(h.namespace.Load(), commands...)
	})
}

func (all tunnels) close() (err error) {
	for _, tunnel := range all {
		err = errors.Join(err, tunnel.Close())
	}
	return err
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

// addTunnel makes a device that lasts until its file is closed.
func (h *Host) addTunnel() (tunnel *os.File, err error) {
	err = within(h.namespace.Load(), func() error {
		tunnel, err = openTunnel()
		return err
	})
	if err != nil {
		return nil, err
	}
	// While the routes change, a packet may come by another device than its answer takes.
	_, err = h.Output(exec.Command("sh", "-c", "echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter"))
	return tunnel, errors.Join(err, configureLinks(h.namespace.Load(), "link set "+tunnelName+" up"))
}

func openTunnel() (*os.File, error) {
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
