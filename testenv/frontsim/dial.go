package frontsim

import (
	"bytes"
	"errors"
	"math"
	"time"
)

var (
	errRouteEnded  = errors.New("the primary has changed")
	errCancelled   = errors.New("the dial is cancelled")
	errNoAnswer    = errors.New("the server does not answer")
	errCertificate = errors.New("remote error: tls: bad certificate")
)

// dial is a connection to a server, from its SYN to the answer to its greeting.
type dial struct {
	process *servicePort
	socket  *socket
	// done is called with the answer or an error.
	done   func(answer string, err error)
	isOver bool
}

// dial connects to a server within connectMax, greets it, and waits up to answerMax for the answer.
func (r *servicePort) dial(to *server, segmentBytes int, greeting string, connectMax, answerMax time.Duration) *dial {
	d := &dial{process: r}
	d.socket = r.port.machine.connect(to.machine, to.number, segmentBytes, func(err error) {
		r.Do(func() { d.connected(err, greeting, answerMax) })
	})
	r.After(connectMax, func() {
		if d.socket.peer == nil {
			d.fail(errTimedOut)
		}
	})
	d.socket.dialer = r
	r.own(d.socket)
	r.w.judgeDial(r, d.socket)
	return d
}

func (d *dial) connected(err error, greeting string, answerMax time.Duration) {
	if err != nil || d.isOver {
		d.fail(err)
		return
	}
	d.socket.wake = func() { d.process.Do(d.read) }
	d.socket.write([]byte(greeting))
	d.process.After(answerMax, func() { d.fail(errNoAnswer) })
	d.read()
}

func (d *dial) read() {
	if d.isOver || !bytes.HasSuffix(d.socket.input, []byte("\n")) && d.socket.hungUpAt == 0 {
		return
	}
	line, err := d.socket.read(math.MaxInt)
	switch answer := string(bytes.TrimLeft(line, " ")); {
	case err != nil:
		d.fail(err)
	case answer == alertAnswer:
		d.fail(errCertificate)
	default:
		d.isOver = true
		d.done(answer, nil)
	}
}

func (d *dial) fail(why error) {
	if !d.isOver {
		d.isOver = true
		d.socket.close()
		d.done("", why)
	}
}
