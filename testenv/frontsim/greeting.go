package frontsim

import (
	"bytes"
	"fmt"

	"valkey/protocol/keep"
)

// The first words on a connection to a server. They stand for the TLS handshake too.
const (
	linkGreeting  = "LINK %d\n"
	probeGreeting = "QUIT SERVING\n"

	alertAnswer       = "ALERT\r\n"
	unavailableAnswer = "+UNAVAILABLE\r\n"
	fullAnswer        = "-ERR max number of clients reached\r\n"
)

// certificateChain precedes an answer under TLS, which therefore needs full-sized packets unless it may use small ones.
var certificateChain = bytes.Repeat([]byte{' '}, 2*fullSegmentBytes)

// greet makes the connection a link, or answers and closes it.
func (k *serverLink) greet(greeting []byte) {
	s := k.server
	if s.w.shape.usesTLS {
		k.socket.write(certificateChain)
	}
	var number uint32
	_, err := fmt.Sscanf(string(greeting), linkGreeting, &number)
	answer := keep.OK
	switch {
	case !k.admits():
		answer = alertAnswer
	case err == nil:
		k.loop = int(number) % s.w.shape.serverLoops
		k.socket.write(keep.LinkAnswer(number, s.w.shape.serverLoops))
		return
	case !s.hasSeat():
		answer = fullAnswer
	case !s.hasLease():
		answer = unavailableAnswer
	}
	k.socket.write([]byte(answer))
	k.close()
}

// admits reports whether the server would still accept the certificate with which the link was made.
func (k *serverLink) admits() bool {
	return k.from.port.refusedUntil <= k.socket.openedAt
}
