package link

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/xdg-go/scram"

	"valkey/frontend/resp"
)

// A sentinel that has a password logs in at another one like this:
//
//	SENTINEL PROVE SCRAM <user>    +OK, and both ends start TLS 1.3
//	PASSWORD <client-first>        +<server-first>
//	PROOF <client-final>           +<server-final>
//	LINK | COMMANDS                +OK
//
// The proof is SCRAM-SHA-256-PLUS (RFC 7677) bound to the TLS exporter (RFC 9266). It authenticates both ends, so the
// certificate is not checked: a man in the middle has two TLS sessions, and a proof for one fails in the other.
//
// That needs a callee that knows the password itself. One that has only its SHA-256 in an ACL user, as when sentinels
// have different passwords, can check nothing but the password. So after a failed proof the dialler may continue:
//
//	HASH <client-first>            +<server-first>
//	PROOF <client-final>           +<server-final>     the callee has the hash; this logs nobody in
//	AUTH <password>                +OK
const (
	wordPassword = "PASSWORD"
	wordHash     = "HASH"
	wordProof    = "PROOF"
	wordAuth     = "AUTH"
)

// Purpose is what a connection is used for after the login.
type Purpose string

// The uses of a connection between sentinels.
const (
	ForLog      Purpose = "LINK"     // The connection carries the group's Raft traffic.
	ForCommands Purpose = "COMMANDS" // The connection carries the commands that a sentinel sends as a client.
)

// These login errors leave the connection usable, so that the caller can try another way to log in.
var (
	// ErrNoProof says that the peer wants a password but cannot prove that it knows it, like Valkey's sentinels.
	ErrNoProof = errors.New("the peer wants a password, and cannot prove that it knows it")
	// ErrOpen says that the peer wants no password.
	ErrOpen = errors.New("the peer wants no password")
	// ErrLegacy says that the peer knows only the older way to prove a password ([LegacyProof]), and not SCRAM.
	ErrLegacy = errors.New("the peer knows only the legacy proof")
)

// ErrBroken wraps the errors of a login that has started TLS, after which the connection is unusable.
var ErrBroken = errors.New("the login has failed")

var (
	errImpostor = errors.New("the peer does not know the password")
	errDenied   = errors.New("the peer refuses the password")
)

// Login is the dialling side of a login between sentinels.
type Login struct {
	User, Password string
	Purpose        Purpose
	// Reveal allows sending the password, inside TLS, to a peer that proves that it has the password's hash.
	Reveal bool
	// Optional continues unauthenticated if the password is refused. It is for a sentinel that requires no login of its
	// own peers.
	Optional bool
}

// Run logs in, and returns the encrypted connection. Closing that closes conn.
func (l Login) Run(conn net.Conn) (net.Conn, error) {
	line, err := Ask(conn, "SENTINEL", "PROVE", "SCRAM", l.User)
	switch {
	case err != nil:
		return nil, err
	case line == "-ERR syntax error":
		return nil, ErrLegacy
	case line != "+OK":
		return nil, refusedProof(line)
	}
	ch, err := l.secure(conn)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBroken, err)
	}
	return ch, nil
}

// secure runs the part of the login that is inside TLS.
func (l Login) secure(conn net.Conn) (*channel, error) {
	ch, err := handshake(tls.Client(conn, &tls.Config{MinVersion: tls.VersionTLS13, InsecureSkipVerify: true}))
	if err != nil {
		return nil, err
	}
	err = l.prove(ch, wordPassword, l.Password)
	if errors.Is(err, errDenied) && l.Reveal {
		if err = l.prove(ch, wordHash, HashOf(l.Password)); err == nil {
			_, err = request(ch, errDenied, wordAuth, l.Password)
		}
	}
	if err == nil || errors.Is(err, errDenied) && l.Optional {
		_, err = request(ch, errors.New("the peer refuses the connection"), string(l.Purpose))
	}
	return ch, err
}

// prove runs one SCRAM exchange.
func (l Login) prove(ch *channel, word, secret string) error {
	client, err := scramClient(l.User, word, secret)
	if err != nil {
		return err
	}
	talk := client.NewConversationWithChannelBinding(ch.binding)
	message, err := talk.Step("")
	if err != nil {
		return fmt.Errorf("scram: %w", err)
	}
	if message, err = request(ch, errDenied, word, message); err != nil {
		return err
	}
	// The peer is not authenticated yet, and must not choose how long this end computes.
	if fields := strings.Split(message, ","); len(fields) != 3 || fields[2] != "i="+strconv.Itoa(scramIterations) {
		return fmt.Errorf("a challenge is malformed: %.100q", message)
	}
	if message, err = talk.Step(message); err != nil {
		return fmt.Errorf("scram: %w", err)
	}
	if message, err = request(ch, errDenied, wordProof, message); err != nil {
		return err
	}
	if _, err = talk.Step(message); err != nil || !talk.Valid() {
		return errImpostor
	}
	return nil
}

// scramClient derives keys from a secret, which is a password or a password's hash, as word says. Prefixing word keeps
// the two apart. The prefix is also needed because HMAC replaces a key of more than 64 bytes by its SHA-256: without
// it, the hash that ACL LIST shows would be as good as a long password. Passwords are bytes, so SASLprep is not
// applied.
func scramClient(user, word, secret string) (*scram.Client, error) {
	client, err := scram.SHA256.NewClientUnprepped(user, "sentinel "+word+" "+secret, "")
	if err != nil {
		return nil, fmt.Errorf("scram: %w", err)
	}
	return client, nil
}

// HashOf returns the hex SHA-256 of a password, as ACL users store it.
func HashOf(password string) string {
	h := sha256.Sum256([]byte(password))
	return hex.EncodeToString(h[:])
}

// refusedProof interprets an answer to PROVE that is not the start of a proof.
func refusedProof(line string) error {
	switch {
	case strings.HasPrefix(line, "-NOAUTH"), strings.HasPrefix(line, "-NOPERM"):
		return ErrNoProof
	case strings.HasPrefix(line, "-NOPASS"), strings.HasPrefix(strings.ToLower(line), "-err unknown subcommand"):
		return ErrOpen
	}
	return fmt.Errorf("the peer refuses to prove anything: %.100q", line)
}

// channel is a TLS session whose handshake is done.
type channel struct {
	*tls.Conn
	binding scram.ChannelBinding
}

func handshake(conn *tls.Conn) (*channel, error) {
	if err := conn.Handshake(); err != nil {
		return nil, fmt.Errorf("tls: %w", err)
	}
	state := conn.ConnectionState()
	binding, err := scram.NewTLSExporterBinding(&state)
	if err != nil {
		return nil, fmt.Errorf("tls: %w", err)
	}
	return &channel{conn, binding}, nil
}

// Close sends no close_notify, which could wait for a peer that does not read. What goes over a channel is framed, so
// a truncation is noticed without it.
func (ch *channel) Close() error { return ch.NetConn().Close() }

// request sends a command and returns the text of its status reply. Any other reply is an error that wraps refused.
func request(conn net.Conn, refused error, words ...string) (string, error) {
	line, err := Ask(conn, words...)
	if err != nil {
		return "", err
	}
	text, ok := strings.CutPrefix(line, "+")
	if !ok {
		return "", fmt.Errorf("%w: %.200q", refused, line)
	}
	return text, nil
}

// Ask sends a command and returns its one-line reply. It reads nothing past that line.
func Ask(conn net.Conn, words ...string) (string, error) {
	if _, err := conn.Write(resp.AppendCommand(nil, words...)); err != nil {
		return "", err
	}
	var line []byte
	for one := [1]byte{}; len(line) < answerMax; line = append(line, one[0]) {
		if _, err := conn.Read(one[:]); err != nil {
			return "", err
		}
		if one[0] == '\n' {
			return strings.TrimSuffix(string(line), "\r"), nil
		}
	}
	return "", fmt.Errorf("an answer is too long: %.100q", line)
}
