package link

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"strconv"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/names"
	"valkey/internal/sockets"
	"valkey/protocol/outlook"
)

var errSilence = errors.New(outlook.Silence)

// Answer is one reply received by [Links.Rehearse], in the form of an Event's Text and Items.
type Answer struct {
	Text  string
	Items []string
}

// Rehearse opens a temporary connection, sends the commands in opening and then those in queued, and closes the
// connection. queued is sent only if the last reply to opening is QUEUED, which shows an open transaction. The result
// arrives as one Rehearsed event, tagged with t.Link. Without commands, only the host's name is looked up.
func (l *Links) Rehearse(t Target, opening, queued [][]string) {
	dialer := l.dialer
	l.running.Go(func() { // The goroutine ends within the timeouts of converse, or with Close.
		answers, err := dialer.converse(l.ctx, t, opening, queued)
		e := Event{Kind: Rehearsed, Link: t.Link, Answers: answers}
		if err != nil {
			e.Text = err.Error()
		}
		select {
		case l.events <- e:
		case <-l.ctx.Done():
		}
	})
}

// converse runs the temporary connection of [Links.Rehearse]. It returns the replies that arrived, and an error if any
// are missing.
func (d Dialer) converse(ctx context.Context, t Target, opening, queued [][]string) (answers []Answer, err error) {
	byName := names.Dialer{Book: d.Names, Connect: sockets.Briefly(d.connect), TLS: d.TLS}
	address := net.JoinHostPort(t.Host, strconv.Itoa(t.Port))
	dialing, cancel := context.WithTimeout(ctx, sockets.BriefDialMax)
	defer cancel()
	if len(opening) == 0 {
		return nil, byName.Check(dialing, address)
	}
	open, err := byName.Dial(dialing, address)
	if err != nil {
		return nil, err
	}
	byName.Learn(address)
	_ = open.SetDeadline(time.Now().Add(dialogueMax)) // This fails only on a closed connection.
	if d.TLS != nil {
		open = tls.Client(open, d.TLS)
	}
	defer open.Close()
	defer context.AfterFunc(ctx, func() { _ = open.Close() })() // Closing interrupts a blocked read.
	answers, err = exchange(open, opening, queued)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = errSilence
	}
	return answers, err
}

func exchange(open net.Conn, opening, queued [][]string) (answers []Answer, err error) {
	in := resp.NewReaderSize(open, readerBytes)
	in.Bound(elemsMax, messageBytesMax)
	for _, batch := range [...][][]string{opening, queued} {
		var out []byte
		for _, words := range batch {
			out = resp.AppendCommand(out, words...)
		}
		if _, err := open.Write(out); err != nil {
			return answers, err
		}
		var last resp.Value
		for range batch {
			if last, err = in.Read(); err != nil {
				return answers, err
			}
			answers = append(answers, Answer{textOf(last), itemsOf(last)})
		}
		if last.Str != "QUEUED" {
			break
		}
	}
	return answers, nil
}
