package sockets

import (
	"net"
	"syscall"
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

// Delay is RoundTrip with the time in queues, as the kernel has smoothed it.
func Delay(fd int32) time.Duration {
	info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return 0
	}
	return time.Duration(info.Rtt) * time.Microsecond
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

// LimitSilence makes a TCP connection, which may carry TLS, fail once its data has been undelivered for d. With 0, the
// kernel's limit applies.
func LimitSilence(conn net.Conn, d time.Duration) {
	if layer, ok := conn.(interface{ NetConn() net.Conn }); ok {
		conn = layer.NetConn()
	}
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return
	}
	if socket, err := tcp.SyscallConn(); err == nil {
		_ = socket.Control(func(fd uintptr) { // A failure leaves the kernel's limit.
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(d.Milliseconds()))
		})
	}
}

// smallSegmentBytes is the TCP payload of a packet that every IPv4 host must take.
const smallSegmentBytes = 536

// UseSmallPackets gives a TCP socket that has yet to connect packets, in both directions, that pass any tunnel.
func UseSmallPackets(socket syscall.RawConn) error {
	return socket.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_MAXSEG, smallSegmentBytes) // A failure leaves them large.
	})
}

// Unacknowledged returns for how long a TCP connection has been repeating a packet without any answer, and whether it
// has undelivered bytes at all. A peer that merely does not read still answers. TCP_USER_TIMEOUT would count that too.
func Unacknowledged(fd int32) (silence time.Duration, isPending bool) {
	info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return 0, false
	}
	return silenceOf(info), info.Unacked > 0 || info.Notsent_bytes > 0
}

// CannotSend reports whether the packets of a TCP connection do not leave this machine, as without a route. The kernel
// does not say since when: each packet that still comes in makes Unacknowledged begin again.
func CannotSend(fd int32) bool {
	info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	return err == nil && cannotSend(info)
}

// cannotSend needs room for a whole packet at the peer, since TCP waits for that.
func cannotSend(info *unix.TCPInfo) bool {
	return info.Notsent_bytes > 0 && info.Unacked == 0 && info.Snd_wnd >= info.Snd_mss
}

// Repetitions returns how many repeated packets or probes in a row a TCP connection has sent without an answer. The
// last may still be on its way.
func Repetitions(fd int32) int {
	info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return 0
	}
	return int(max(info.Probes, info.Retransmits))
}

// HasRepeated reports whether a TCP connection has ever repeated a packet, including its SYN.
func HasRepeated(fd int32) bool {
	info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	return err == nil && info.Total_retrans > 0
}

// SetProbeInterval sets the pause after an unanswered probe of an idle TCP connection, in whole seconds.
func SetProbeInterval(fd int32, d time.Duration) {
	// A failure only keeps the former interval.
	_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, int(d/time.Second))
}

// lostProbes is how many probes, of a closed window or an idle connection, must be unanswered in a row. The last may be
// on its way, and Linux answers only one in half a second.
const lostProbes = 3

func silenceOf(info *unix.TCPInfo) time.Duration {
	sinceHeard := time.Duration(min(info.Last_ack_recv, info.Last_data_recv)) * time.Millisecond
	sinceSent := time.Duration(info.Last_data_sent) * time.Millisecond
	timeout := time.Duration(info.Rto) * time.Microsecond
	firstTimeout := timeout >> info.Backoff
	sinceLost := timeout - firstTimeout + sinceSent // The timeout has doubled with each repetition.
	switch {
	case info.Probes >= lostProbes:
		return sinceHeard
	case info.Notsent_bytes > 0 && info.Unacked == 0 && info.Snd_wnd > 0:
		// Packets that cannot leave this machine, as without a route, are not repeated. The kernel probes instead.
		if info.Backoff == 0 { // It does not back off if the interface's queue is merely full.
			return 0
		}
		return min(sinceHeard, time.Duration(info.Probes)*timeout)
	case info.Retransmits == 0:
		return 0
	case info.Snd_wnd > 0: // The peer has room, so whatever it sends is no excuse. Before Linux 5.4 the field is 0.
		return sinceLost
	case sinceHeard <= sinceSent+firstTimeout/2: // The last packet has been answered.
		return 0
	case sinceSent < firstTimeout/2: // Its answer may be on the way.
		return 0
	}
	return min(sinceHeard, sinceLost)
}

// HasDeliveredAll reports whether the peer has acknowledged all data. isShutDown says that a FIN follows it, which the
// kernel counts as one byte.
func HasDeliveredAll(fd int32, isShutDown bool) bool {
	left, err := unix.IoctlGetInt(int(fd), unix.SIOCOUTQ)
	return err == nil && (left == 0 || left == 1 && isShutDown)
}

// DiscardOnClose makes closing a socket discard its undelivered bytes, which could otherwise arrive minutes later.
func DiscardOnClose(fd int32) {
	_ = unix.SetsockoptLinger(int(fd), unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}) // Any socket takes it.
}
