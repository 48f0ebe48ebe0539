package reload

import (
	"errors"
	"net"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// order is a one-byte command from the parent to a worker.
type order byte

const (
	accept order = 'A' // The worker begins to accept clients.
	retire order = 'R' // The worker stops accepting, and serves its clients until they leave.
	drain  order = 'D' // The worker closes each client's connection between two requests.
	stop   order = 'S' // The worker acts as on SIGTERM: it drains if DrainOver is set, or else stops at once.
)

// channel connects the parent and one child. It is a SOCK_SEQPACKET socket, which preserves message boundaries.
type channel struct{ *net.UnixConn }

// newChannel returns the parent's end, and the file that becomes the child's.
func newChannel() (channel, *os.File, error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return channel{}, nil, os.NewSyscallError("socketpair", err)
	}
	near, err := openChannel(fds[0])
	if err != nil {
		_ = unix.Close(fds[1]) // Nothing was sent.
		return channel{}, nil, err
	}
	return near, os.NewFile(uintptr(fds[1]), "channel"), nil
}

// openChannel wraps the descriptor fd in a channel, and takes ownership of it.
func openChannel(fd int) (channel, error) {
	file := os.NewFile(uintptr(fd), "channel")
	defer file.Close()
	conn, err := net.FileConn(file)
	if err != nil {
		return channel{}, err
	}
	local, ok := conn.(*net.UnixConn)
	if !ok {
		return channel{}, errors.Join(errors.New("the descriptor is no Unix socket"), conn.Close())
	}
	return channel{local}, nil
}

func (c channel) give(o order) {
	_, _ = c.Write([]byte{byte(o)}) // This fails only if the child has exited, which cmd.Wait reports.
}

// renew sends new settings. They follow the order to drain, which is all that a child up to 0.7.0 reads of a message.
func (c channel) renew(s Settings) {
	message := append([]byte{byte(drain)}, s.encode()...)
	if len(message) > messageBytesMax {
		message = message[:1]
	}
	_, _ = c.Write(message) // This fails only if the child has exited.
}

// nextOrder returns an order, or else new settings.
func (c channel) nextOrder() (order, *Settings, error) {
	message := make([]byte, messageBytesMax)
	n, err := c.Read(message)
	if err != nil {
		return 0, nil, err
	}
	if s, ok := decodeSettings(string(message[1:n])); ok && order(message[0]) == drain {
		return 0, &s, nil
	}
	return order(message[0]), nil, nil
}

// sendSockets sends the sockets' names, one per line, with their descriptors in the same order.
func (c channel) sendSockets(s sockets) error {
	var names []string
	var fds []int
	for name, fd := range s {
		names = append(names, name)
		fds = append(fds, fd)
	}
	_, _, err := c.WriteMsgUnix([]byte(strings.Join(names, "\n")), unix.UnixRights(fds...), nil)
	return err
}

func (c channel) receiveSockets() (sockets, error) {
	text := make([]byte, messageBytesMax)
	control := make([]byte, unix.CmsgSpace(socketsMax*unix.SizeofInt))
	textBytes, controlBytes, _, _, err := c.ReadMsgUnix(text, control)
	if err != nil {
		return nil, err
	}
	var fds []int
	if messages, _ := unix.ParseSocketControlMessage(control[:controlBytes]); len(messages) == 1 {
		fds, _ = unix.ParseUnixRights(&messages[0]) // The count check below catches either parse failure.
	}
	names := strings.Split(string(text[:textBytes]), "\n")
	if len(fds) != len(names) {
		for _, fd := range fds {
			_ = unix.Close(fd) // The sender still has the socket.
		}
		return nil, errors.New("not all listening sockets have arrived")
	}
	s := sockets{}
	for i, name := range names {
		s[name] = fds[i]
	}
	return s, nil
}
