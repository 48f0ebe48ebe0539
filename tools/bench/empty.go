package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// emptyFlag makes this program run as a server that only sends canned replies. Its CPU time is what the kernel needs
// for the same bytes, and so is a lower bound for any server that uses epoll.
const emptyFlag = "--empty-server"

// emptySide names the empty server's column in the report.
const emptySide = "empty"

// emptyServer recognizes a request only by its number of arguments: one is PING, two are GET, three are SET.
type emptyServer struct {
	epfd int
	// replies is indexed by the digit after a request's leading asterisk.
	replies [256][]byte
	// torn holds the descriptors whose last read ended right after an asterisk.
	torn    map[int32]bool
	in, out []byte
}

// option returns the number that follows name among the program's arguments.
func option(name string) (int, error) {
	at := slices.Index(os.Args, name)
	if at < 0 || at+1 == len(os.Args) {
		return 0, fmt.Errorf("%s is missing", name)
	}
	return strconv.Atoi(os.Args[at+1])
}

// serveEmpty runs the empty server until the process is killed. The number after emptyFlag is the value length for GET.
func serveEmpty() error {
	port, err1 := option("--port")
	valueBytes, err2 := option(emptyFlag)
	listener, err3 := listenOn(port)
	epfd, err4 := unix.EpollCreate1(0)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return err
	}
	s := emptyServer{epfd: epfd, torn: map[int32]bool{}, in: make([]byte, readBytes), replies: [256][]byte{
		'1': []byte("+PONG\r\n"),
		'2': []byte(bulkHeader(valueBytes) + strings.Repeat("x", valueBytes) + "\r\n"),
		'3': []byte("+OK\r\n"),
	}}
	if err := s.watch(listener); err != nil {
		return err
	}
	var waiter sockets.Waiter
	for events := make([]unix.EpollEvent, 256); ; {
		for _, ev := range events[:waiter.Wait(epfd, events, time.Second)] {
			if int(ev.Fd) != listener {
				s.answer(ev.Fd)
			} else if err := s.accept(listener); err != nil {
				return err
			}
		}
	}
}

// listenOn listens on a loopback port, even one that testenv has reserved with a connection in TIME_WAIT.
func listenOn(port int) (fd int, err error) {
	if fd, err = unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0); err != nil {
		return 0, err
	}
	return fd, errors.Join(
		unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1),
		unix.Bind(fd, &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}),
		unix.Listen(fd, 511),
	)
}

func (s *emptyServer) watch(fd int) error {
	return unix.EpollCtl(s.epfd, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)})
}

func (s *emptyServer) accept(listener int) error {
	fd, _, err := unix.Accept(listener)
	if err != nil {
		return err
	}
	return errors.Join(unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1), s.watch(fd))
}

// answer reads once, and replies to each request that begins in what it has read. The write blocks until the socket has
// accepted all replies.
func (s *emptyServer) answer(fd int32) {
	n, errno := sockets.Read(fd, s.in)
	if errno == unix.EINTR {
		return
	}
	if errno != 0 || n == 0 {
		delete(s.torn, fd)
		_ = unix.Close(int(fd))
		return
	}
	s.out = s.out[:0]
	rest, begun := s.in[:n], s.torn[fd]
	for len(rest) > 0 {
		if begun {
			s.out = append(s.out, s.replies[rest[0]]...)
		}
		at := bytes.IndexByte(rest, '*')
		if begun = at >= 0; !begun {
			break
		}
		rest = rest[at+1:]
	}
	s.torn[fd] = begun
	for out := s.out; len(out) > 0 && (errno == 0 || errno == unix.EINTR); {
		if n, errno = sockets.Write(fd, out); errno == 0 {
			out = out[n:]
		}
	}
}
