package reload

import (
	"errors"
	"net"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// order is what the parent wants of a worker.
type order byte

const (
	accept order = 'A' // The worker begins to accept clients.
	retire order = 'R' // It stops accepting, and serves its clients out.
	drain  order = 'D' // It ends their connections between two requests.
	stop   order = 'S' // It does what its options make of SIGTERM.
)

// channel connects the parent and one child. It keeps the bounds of messages.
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

// openChannel takes a descriptor over.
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
	_, _ = c.Write([]byte{byte(o)}) // It fails only if the child has ended, which is noticed elsewhere.
}

func (c channel) nextOrder() (order, error) {
	var message [1]byte
	_, err := c.Read(message[:])
	return order(message[0]), err
}

// sendSockets sends the names, one to a line, with the descriptors in the same order.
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
		fds, _ = unix.ParseUnixRights(&messages[0]) // The count below shows either failure.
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
