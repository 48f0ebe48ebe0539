package sockets

import (
	"time"

	"golang.org/x/sys/unix"
)

// RoundTrip is the shortest round trip that a TCP connection has measured, or 0 if the kernel does not say.
func RoundTrip(fd int32) time.Duration {
	info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return 0
	}
	return time.Duration(min(info.Min_rtt, info.Rtt)) * time.Microsecond
}

// SendRate is how many bytes a TCP connection may send in a second, or 0 if the kernel does not say.
func SendRate(fd int32) uint64 {
	info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return 0
	}
	return info.Pacing_rate
}

// LimitUnsent makes a TCP socket refuse further writes while it holds the given number of unsent bytes.
func LimitUnsent(fd int32, bytes int) {
	// A failure only leaves the socket's queue longer.
	_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, bytes)
}
