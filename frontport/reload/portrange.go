package reload

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"

	"valkey/frontport"
)

// portRange implements frontport.PortRange. Its ports open while a process runs, so the parent cannot pass them on: it
// receives a child's sockets only once, and may run a version that lacks these ports. Instead the process that accepts
// clients offers them on a Unix socket in the abstract namespace, to processes of the same user. That socket is named
// after the listener of the first port, which all processes of a front port share, and no other has.
type portRange struct {
	network, host string
	// offerName is the address of the Unix socket.
	offerName string
	log       zerolog.Logger

	// offering is nil unless the process answers on the Unix socket.
	offering net.Listener
	// mu guards held, which is keyed by the number of a port, or by offerKey for the Unix socket itself.
	mu   sync.Mutex
	held sockets
}

const offerKey = "offer"

// PortsAbove returns the ports above that of l, which comes from Listen. A child takes over those of the process that
// it replaces.
func (p *Process) PortsAbove(l net.Listener, log zerolog.Logger) (frontport.PortRange, error) {
	var identity unix.Stat_t
	if err := onDescriptor(l.(syscall.Conn), func(fd int) error { return unix.Fstat(fd, &identity) }); err != nil {
		return nil, err
	}
	address := l.Addr().(*net.TCPAddr).AddrPort().Addr().Unmap()
	r := &portRange{
		network: "tcp4", host: address.String(), offerName: fmt.Sprint("@valkey-front/", identity.Ino), log: log,
		held: sockets{},
	}
	if address.Is6() {
		r.network = "tcp6"
	}
	if p.parent == nil {
		return r, nil
	}
	// A process without --cluster offers nothing. After any other failure, the ports would be closed for a moment.
	var err error
	if r.held, err = r.borrow(); err != nil && !errors.Is(err, syscall.ECONNREFUSED) {
		return nil, fmt.Errorf("cannot take the shards' ports from the running front port: %w", err)
	}
	return r, nil
}

func onDescriptor(socket syscall.Conn, use func(fd int) error) error {
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	var failure error
	err = raw.Control(func(fd uintptr) { failure = use(int(fd)) })
	return cmp.Or(err, failure)
}

func (r *portRange) Listen(port uint16) (net.Listener, error) {
	name := strconv.Itoa(int(port))
	return r.listen(name, func() (net.Listener, error) { return listenTCP(r.network, net.JoinHostPort(r.host, name)) })
}

func (r *portRange) Drop(port uint16) {
	r.mu.Lock()
	defer r.mu.Unlock()
	name := strconv.Itoa(int(port))
	if socket, isHeld := r.held[name]; isHeld {
		sockets{name: socket}.close()
		delete(r.held, name)
	}
}

func (r *portRange) DropAbove(port uint16) {
	r.mu.Lock()
	names := slices.Collect(maps.Keys(r.held))
	r.mu.Unlock()
	for _, name := range names {
		if held, err := strconv.ParseUint(name, 10, 16); err == nil && uint16(held) > port {
			r.Drop(uint16(held))
		}
	}
}

// listen returns a listener on the socket that is held under name. It opens the socket on first use.
func (r *portRange) listen(name string, open func() (net.Listener, error)) (net.Listener, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	l, err := r.held.take(name, open)
	if err != nil {
		return nil, err
	}
	if err := r.held.add(name, l); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

func (r *portRange) Offer() {
	l, err := r.listen(offerKey, func() (net.Listener, error) { return net.Listen("unixpacket", r.offerName) })
	if err != nil {
		r.log.Warn().Err(err).Msg("The shards' ports cannot be passed on, so restart the front port in place of a reload")
		return
	}
	r.offering = l
	go func() { // The goroutine ends with Release.
		for {
			conn, err := l.Accept()
			switch {
			case errors.Is(err, net.ErrClosed):
				return
			case err != nil:
				<-time.After(acceptPause)
			default:
				r.lend(channel{conn.(*net.UnixConn)})
			}
		}
	}()
}

// lend sends all sockets, with the Unix socket last.
func (r *portRange) lend(to channel) {
	defer to.Close() //nolint:errcheck // The borrower sees for itself whether all sockets have come.
	if to.checkSameUser() != nil || to.SetDeadline(time.Now().Add(lendMax)) != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for names := range slices.Chunk(slices.Sorted(maps.Keys(r.held)), socketsMax) { // Digits sort before offerKey.
		some := sockets{}
		for _, name := range names {
			some[name] = r.held[name]
		}
		if to.sendSockets(some) != nil {
			return
		}
	}
}

// borrow returns copies of the sockets of the process that accepts clients, or none.
func (r *portRange) borrow() (sockets, error) {
	all := sockets{}
	conn, err := net.DialTimeout("unixpacket", r.offerName, lendMax)
	if err != nil {
		return all, err
	}
	defer conn.Close()
	from := channel{conn.(*net.UnixConn)}
	err = errors.Join(from.checkSameUser(), from.SetDeadline(time.Now().Add(lendMax)))
	for isWhole := false; err == nil && !isWhole; _, isWhole = all[offerKey] {
		var some sockets
		some, err = from.receiveSockets()
		maps.Copy(all, some)
	}
	if err != nil {
		all.close()
	}
	return all, err
}

var errOtherUser = errors.New("a process of another user has the socket for passing them on")

func (c channel) checkSameUser() error {
	return onDescriptor(c.UnixConn, func(fd int) error {
		peer, err := unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
		if err == nil && int(peer.Uid) != os.Geteuid() {
			return errOtherUser
		}
		return err
	})
}

func (r *portRange) Release() {
	if r.offering != nil {
		_ = r.offering.Close() // The next process has a copy.
		r.offering = nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.held.close()
}

func (r *portRange) Taken() (ports []uint16) {
	borrowed, _ := r.borrow() // The caller asks again while a port is missing.
	defer borrowed.close()
	for name := range borrowed {
		if port, err := strconv.ParseUint(name, 10, 16); err == nil {
			ports = append(ports, uint16(port))
		}
	}
	return ports
}
