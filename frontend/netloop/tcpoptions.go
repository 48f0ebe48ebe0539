package netloop

import (
	"time"

	"golang.org/x/sys/unix"
)

// tcpOptions gives each connection of a listener TCP_NODELAY and its keepalive. Linux copies both from the listening
// socket, which saves five system calls for each connection. Once the listener is open, only loop 0 uses this.
type tcpOptions struct {
	// keepAlive is what the listening socket has, in seconds. It never changes, since a connection that waits to be
	// accepted has copied it already.
	keepAlive int
	// checked says that a connection has shown whether this kernel copies the options, and inherited has the answer.
	checked, inherited bool
}

// newTCPOptions sets the options on a socket that does not listen yet. A Multipath TCP listener also accepts plain
// connections, and the kernel builds the two kinds differently. One connection says nothing about the next there, so
// each gets its own options.
func newTCPOptions(fd int, keepAlive time.Duration, isMultipath bool) *tcpOptions {
	if isMultipath {
		return &tcpOptions{checked: true}
	}
	o := &tcpOptions{keepAlive: int(keepAlive / time.Second)}
	setTCPOptions(fd, o.keepAlive)
	return o
}

// ensure gives the options to a connection that has just been accepted, unless it has inherited them.
func (o *tcpOptions) ensure(fd int, keepAlive time.Duration) {
	if !o.checked {
		o.checked, o.inherited = true, hasTCPOptions(fd, o.keepAlive)
	}
	if seconds := int(keepAlive / time.Second); !o.inherited || seconds != o.keepAlive {
		setTCPOptions(fd, seconds)
	}
}

type socketOption struct{ level, name, value int }

// wantedTCPOptions makes the kernel probe a peer that has been silent for keepAlive seconds: three probes, a third of
// that time apart. With 0, it sends no probes.
func wantedTCPOptions(keepAlive int) []socketOption {
	noDelay := socketOption{unix.IPPROTO_TCP, unix.TCP_NODELAY, 1}
	if keepAlive <= 0 {
		return []socketOption{noDelay, {unix.SOL_SOCKET, unix.SO_KEEPALIVE, 0}}
	}
	return []socketOption{
		noDelay,
		{unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1},
		{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, keepAlive},
		{unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, max(keepAlive/3, 1)},
		{unix.IPPROTO_TCP, unix.TCP_KEEPCNT, 3},
	}
}

func setTCPOptions(fd, keepAlive int) {
	for _, o := range wantedTCPOptions(keepAlive) {
		_ = unix.SetsockoptInt(fd, o.level, o.name, o.value) // If the peer has gone, the first read reports it.
	}
}

func hasTCPOptions(fd, keepAlive int) bool {
	for _, o := range wantedTCPOptions(keepAlive) {
		if value, err := unix.GetsockoptInt(fd, o.level, o.name); err != nil || value != o.value {
			return false
		}
	}
	return true
}
