package container

import (
	"crypto/tls"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"valkey/configs"
)

// programFolder is where the image has its programs.
const programFolder = "/usr/local/bin"

// healthTimeout is how long a healthy server may take to answer.
const healthTimeout = 2 * time.Second

// checkHealth succeeds if the server in this container answers at any of its addresses.
func checkHealth() error {
	addresses := listeners()
	if a, ok := serverAccount(); len(addresses) == 0 && ok && a.become() == nil {
		addresses = listeners() // In a container, root may be unable to see other users' descriptors.
	}
	err := errors.New("no server listens in this container")
	for _, address := range addresses {
		if err = probe(address); err == nil {
			break
		}
	}
	return err
}

// listeners returns the addresses on which processes of the image's programs listen. It asks /proc, because neither the
// arguments nor the process title need show them.
func listeners() (addresses []net.Addr) {
	self, _ := os.Stat("/proc/self/exe") // On an error the result is nil, which matches no file.
	host, _ := os.Stat(filepath.Join(programFolder, configs.HostProgram))
	processes, _ := filepath.Glob("/proc/[0-9]*")
	inodes := map[string]bool{}
	for _, process := range processes {
		if exe, err := os.Stat(process + "/exe"); err != nil || !os.SameFile(exe, self) && !os.SameFile(exe, host) {
			continue
		}
		descriptors, _ := filepath.Glob(process + "/fd/*")
		for _, fd := range descriptors {
			target, _ := os.Readlink(fd) // The descriptor may have been closed meanwhile.
			if inode, ok := strings.CutPrefix(target, "socket:["); ok {
				inodes[strings.TrimSuffix(inode, "]")] = true
			}
		}
	}
	for _, table := range []string{"tcp", "tcp6", "unix"} {
		text, _ := os.ReadFile("/proc/net/" + table) // The table may be missing, as when IPv6 is off.
		for line := range strings.Lines(string(text)) {
			if address, inode := parseListener(table, strings.Fields(line)); address != nil && inodes[inode] {
				addresses = append(addresses, address)
			}
		}
	}
	return addresses
}

// parseListener reads a row of a socket table; see proc_net(5). The address is nil unless the socket listens.
func parseListener(table string, row []string) (address net.Addr, inode string) {
	const tcpListens, unixListens = "0A", "00010000"
	if table == "unix" {
		if len(row) < 8 || row[3] != unixListens {
			return nil, ""
		}
		return &net.UnixAddr{Net: "unix", Name: strings.Join(row[7:], " ")}, row[6]
	}
	if len(row) < 10 || row[3] != tcpListens {
		return nil, ""
	}
	hexIP, hexPort, _ := strings.Cut(row[1], ":")
	words, _ := hex.DecodeString(hexIP) // The kernel writes valid hex.
	port, _ := strconv.ParseUint(hexPort, 16, 16)
	var octets []byte
	for ; len(words) >= 4; words = words[4:] {
		octets = binary.NativeEndian.AppendUint32(octets, binary.BigEndian.Uint32(words))
	}
	ip, _ := netip.AddrFromSlice(octets)
	// A wildcard address is fine: dialling 0.0.0.0 reaches this host.
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip, uint16(port))), row[9]
}

// probe succeeds on any answer, in plain text or in TLS: a server that wants a password or a certificate, or that is
// still loading its data, is healthy.
func probe(address net.Addr) error {
	err := ask(address, func(conn net.Conn) error {
		if _, err := conn.Write([]byte("PING\r\n")); err != nil {
			return err
		}
		_, err := conn.Read(make([]byte, 1))
		return err
	})
	if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	return ask(address, func(conn net.Conn) error {
		// No data is sent or trusted, so verification is unnecessary.
		err := tls.Client(conn, &tls.Config{InsecureSkipVerify: true}).Handshake()
		if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
			return nil // A TLS alert proves that the server answers.
		}
		return err
	})
}

func ask(address net.Addr, exchange func(net.Conn) error) error {
	conn, err := net.DialTimeout(address.Network(), address.String(), healthTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err = conn.SetDeadline(time.Now().Add(healthTimeout)); err == nil {
		err = exchange(conn)
	}
	if err != nil {
		return fmt.Errorf("no answer from %s: %w", address, err)
	}
	return nil
}
