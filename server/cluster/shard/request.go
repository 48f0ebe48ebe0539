package shard

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/slot"
	"valkey/server/cluster/slotmap"
	"valkey/server/peer"
)

const (
	// questionTimeout limits a request for another shard's map. If that shard's primary is silent, the bus may know its
	// successor by the next attempt.
	questionTimeout = time.Second
	// relayAfter is how long a primary may be silent before its replicas are asked to pass the question on. It is short,
	// since clients may have waited for most of the recovery time already, and a needless question does no harm.
	relayAfter = 25 * time.Millisecond
	// answerBytesMax limits the reply to a request for another shard's slot map. It fits the largest map, in which every
	// slot is a separate range.
	answerBytesMax = 2 << 20
)

// request is a question on its way to a shard's primary. Its methods run without the engine lock.
type request struct {
	primary peer.Access
	// replicas are further ways to the primary, in case only the direct one is cut.
	replicas []peer.Access
	asker    string
	slots    *slot.Set
}

// send returns the first answer that arrives by any way, or else the error of the direct one.
func (r *request) send(ctx context.Context) (slotmap.Record, error) {
	ctx, cancel := context.WithTimeout(ctx, questionTimeout)
	defer cancel()
	answers := make(chan slotmap.Record, 1+len(r.replicas))
	accept := func(answer slotmap.Record) {
		answers <- answer
		cancel()
	}
	direct, endDirect := context.WithCancel(ctx)
	var relays sync.WaitGroup
	for _, replica := range r.replicas {
		relays.Go(func() {
			if answer, err := r.relay(ctx, replica, direct.Done()); err == nil {
				accept(answer)
			}
		})
	}
	answer, err := r.exchange(ctx, r.primary, "ASK")
	if err == nil {
		accept(answer)
	} else if _, isReply := errors.AsType[resp.Error](err); isReply {
		cancel() // The primary is within reach, and would tell its replicas the same.
	}
	endDirect()
	relays.Wait()
	if len(answers) == 0 {
		return slotmap.Record{}, err
	}
	return <-answers, nil
}

// relay asks through a replica, after relayAfter or once the direct attempt has ended. While that attempt lasts, no
// other question can begin, so relay repeats this one if the primary cannot answer yet.
func (r *request) relay(ctx context.Context, via peer.Access, directEnded <-chan struct{}) (slotmap.Record, error) {
	for isLast := false; ; {
		select {
		case <-time.After(relayAfter):
		case <-directEnded:
			isLast = true
		}
		if err := ctx.Err(); err != nil {
			return slotmap.Record{}, err
		}
		if answer, err := r.exchange(ctx, via, "RELAY"); isLast || !errors.Is(err, errNoAnswer) {
			return answer, err
		}
	}
}

// exchange sends the question on a new connection, as that subcommand of CLUSTER SYNCSLOTS, and parses the reply.
func (r *request) exchange(ctx context.Context, to peer.Access, subcommand string) (slotmap.Record, error) {
	conn, err := to.Dial(ctx)
	if err != nil {
		return slotmap.Record{}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, conn.Interrupt)()
	conn.Replies.Bound(1, answerBytesMax)
	if err := conn.Login(to); err != nil {
		return slotmap.Record{}, err
	}
	command := []string{"CLUSTER", "SYNCSLOTS", subcommand, r.asker}
	for _, slots := range r.slots.Ranges() {
		command = append(command, strconv.Itoa(slots.First), strconv.Itoa(slots.Last))
	}
	reply, err := conn.Ask(command...)
	if err != nil {
		return slotmap.Record{}, err
	}
	return slotmap.Parse(reply.Str)
}
