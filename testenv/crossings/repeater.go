package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
	"valkey/testenv/traffic"
)

const (
	// repeatAfter is the repeater's timeout. It is short, so that it passes several times while a server holds writes.
	repeatAfter = 200 * time.Millisecond
	repeatPause = 20 * time.Millisecond
	// multiplexedMax is how many orders a multiplexing client may have unanswered.
	multiplexedMax = 250
)

// attempt is one sending of an order. Each attempt is a tracked write with a number of its own, so the final journal
// shows how often an order has run.
type attempt struct {
	history.Write
	order int
	// connection numbers the repeater's connections.
	connection int
	// givenUp says that the client closed the connection without having read a reply.
	givenUp bool
}

// repeater is a client that closes its connection after a timeout or an error, and sends its unanswered orders again on
// a new one. An order is a write that the application wants to run once.
type repeater struct {
	clients *clients
	// window is the most orders that may be unanswered.
	window int
	// unanswered holds orders, the oldest first.
	unanswered            []int
	lastOrder, connection int
	attempts              []attempt
}

func (r *repeater) run(ctx context.Context) {
	for ctx.Err() == nil {
		conn, err := r.clients.connect()
		if err != nil || !r.use(ctx, conn) {
			pause(ctx, trafficPause)
		}
	}
}

// use sends orders until one fails or times out, and then closes conn.
func (r *repeater) use(ctx context.Context, conn *testenv.Client) (timedOut bool) {
	r.connection++
	replies := make(chan error, r.window+1)
	go readReplies(conn, replies) // This goroutine ends when conn is closed.
	var sent []attempt
	defer func() {
		conn.Close()
		for _, a := range sent {
			a.givenUp = true
			r.end(a, context.DeadlineExceeded)
		}
	}()
	for ; ctx.Err() == nil; pause(ctx, repeatPause) {
		for len(replies) > 0 && len(sent) > 0 {
			err := <-replies
			r.end(sent[0], err)
			sent = sent[1:]
			if err != nil {
				return false
			}
			r.unanswered = r.unanswered[1:]
		}
		if len(r.unanswered) < r.window {
			r.lastOrder++
			r.unanswered = append(r.unanswered, r.lastOrder)
		}
		var requests []byte
		for _, order := range r.unanswered[len(sent):] {
			a := attempt{Write: r.clients.Begin(), order: order, connection: r.connection}
			sent = append(sent, a)
			requests = testenv.AppendCommand(requests, "SADD", journalKey, a.Number)
		}
		if conn.Send(requests) != nil {
			return false
		}
		if r.clients.t.now()-sent[0].Call > repeatAfter {
			return true
		}
	}
	return false
}

// readReplies sends nil for each reply, up to the first error, which it sends too.
func readReplies(conn *testenv.Client, replies chan<- error) {
	for {
		reply, err := conn.Read()
		if err == nil {
			err = traffic.ErrorIn(reply)
		}
		replies <- err
		if err != nil {
			return
		}
	}
}

func (r *repeater) end(a attempt, err error) {
	a.Write = r.clients.End(a.Write, err)
	r.attempts = append(r.attempts, a)
}

// executed returns the attempts whose numbers are in the final journal.
func executed(attempts []attempt, final []int64) []attempt {
	sorted := slices.Sorted(slices.Values(final))
	return slices.DeleteFunc(slices.Clone(attempts), func(a attempt) bool {
		_, found := slices.BinarySearch(sorted, a.Number)
		return !found
	})
}

// auditHeld returns an error if an attempt has run that was both sent and given up while the server held all writes.
func auditHeld(ran []attempt, held history.Period) error {
	abandoned := 0
	for _, a := range ran {
		if a.givenUp && a.Call > held.From && a.Return < held.Until {
			abandoned++
		}
	}
	if abandoned > 0 {
		return fmt.Errorf("%d writes have run that their client had given up during the pause", abandoned)
	}
	return nil
}
