package reload

import (
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// sockets maps "network address" to a listening descriptor. The descriptors are raw and unknown to the Go runtime: an
// os.File that is passed to a process is made blocking, which would also block the listener that it was copied from.
type sockets map[string]int

// take removes the named socket from s and returns it as a listener. If s has none, it calls open.
func (s sockets) take(name string, open func() (net.Listener, error)) (net.Listener, error) {
	fd, ok := s[name]
	if !ok {
		return open()
	}
	delete(s, name)
	file := os.NewFile(uintptr(fd), name)
	defer file.Close()
	return net.FileListener(file)
}

// add stores a copy of l's descriptor in s, which keeps the socket open after l is closed.
func (s sockets) add(name string, l net.Listener) error {
	return onDescriptor(l.(syscall.Conn), func(fd int) error {
		copied, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
		if err == nil {
			s[name] = copied
		}
		return err
	})
}

func (s sockets) close() {
	for _, fd := range s {
		_ = unix.Close(fd) // The descriptor is gone either way.
	}
	clear(s)
}

func socketName(network, address string) string { return network + " " + address }
