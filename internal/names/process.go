package names

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"net"

	"valkey/internal/identity"
)

var errStranger = errors.New("the peer does not prove to be the known process")

// process is a peer that a name has led to, and that can be recognized. It never changes.
type process struct {
	// address is an ip:port.
	address           string
	challenge, answer string
}

// identify returns the process that a dial of addresses reaches.
func (d Dialer) identify(addresses []string) (*process, error) {
	ctx, cancel := context.WithTimeout(context.Background(), questionMax)
	defer cancel()
	reached := d.connectAny(ctx, addresses)
	if reached.err != nil {
		return nil, reached.err
	}
	challenge := rand.Text()
	answer, err := d.ask(ctx, reached.conn, challenge)
	if err != nil {
		return nil, err
	}
	if !identity.IsAnswer(answer) {
		return nil, errStranger
	}
	return &process{address: reached.address, challenge: challenge, answer: answer}, nil
}

// connectTo returns a connection to p on which nothing has been sent. The proof comes second: a process that has had
// the address both before and after the connection was made is the one that has accepted it.
func (d Dialer) connectTo(ctx context.Context, p *process) (net.Conn, error) {
	conn, err := d.Connect(ctx, p.address)
	if err != nil {
		return nil, err
	}
	if err := d.recognize(ctx, p); err != nil {
		_ = conn.Close() // Nothing was sent.
		return nil, err
	}
	return conn, nil
}

func (d Dialer) recognize(ctx context.Context, p *process) error {
	ctx, cancel := context.WithTimeout(ctx, questionMax)
	defer cancel()
	conn, err := d.Connect(ctx, p.address)
	if err != nil {
		return err
	}
	answer, err := d.ask(ctx, conn, p.challenge)
	if err == nil && answer != p.answer {
		return errStranger
	}
	return err
}

// ask returns the first line of the reply to a challenge, and closes plain.
func (d Dialer) ask(ctx context.Context, plain net.Conn, challenge string) (string, error) {
	defer context.AfterFunc(ctx, func() { _ = plain.Close() })() // Closing interrupts a blocked read.
	conn := plain
	if d.TLS != nil {
		conn = tls.Client(plain, d.TLS)
	}
	defer conn.Close()
	if _, err := conn.Write(identity.Question(challenge)); err != nil {
		return "", err
	}
	line, err := bufio.NewReaderSize(conn, identity.ReplyBytes).ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		return "", errStranger
	}
	return string(line), err
}
