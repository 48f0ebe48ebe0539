package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"

	"valkey/frontend/resp"
	"valkey/protocol/checkin"
	"valkey/protocol/shardlist"
)

// copyMark separates the name of a real shard from the number of its copy.
const copyMark = "#"

// shardCopies stands between a front port and the sentinels, and shows it each shard several times, under other names
// and IDs. Hundreds of real servers would overload one machine. A copy costs the front port as much as a shard.
type shardCopies struct {
	// total is the number of shards to show.
	total int
	// relays has the address of each sentinel's relay, by its own.
	relays map[string]string
}

// startShardCopies relays until ctx ends.
func startShardCopies(ctx context.Context, sentinels []string, total int) (*shardCopies, error) {
	c := &shardCopies{total: total, relays: map[string]string{}}
	listeners := map[string]net.Listener{}
	for _, sentinel := range sentinels {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { _ = l.Close() }) // That ends accept.
		c.relays[sentinel], listeners[sentinel] = l.Addr().String(), l
	}
	for sentinel, l := range listeners {
		go c.accept(l, sentinel) // The goroutine ends with ctx.
	}
	return c, nil
}

func (c *shardCopies) accept(l net.Listener, sentinel string) {
	for {
		front, err := l.Accept()
		if err != nil {
			return
		}
		go func() { _ = c.relay(front, sentinel) }() // The goroutine ends with either connection, which is its only error.
	}
}

func (c *shardCopies) relay(front net.Conn, address string) error {
	defer front.Close()
	sentinel, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer sentinel.Close()
	requests, replies := resp.NewReader(front), resp.NewReader(sentinel)
	for {
		request, err := requests.Read()
		if err != nil {
			return err
		}
		words, number := realRequest(request)
		if _, err := sentinel.Write(resp.AppendCommand(nil, words...)); err != nil {
			return err
		}
		reply, err := replies.Read()
		var shown resp.Writer
		c.show(&shown, reply, number)
		if _, failure := front.Write(shown.Buf); err != nil || failure != nil {
			return errors.Join(err, failure)
		}
	}
}

// realRequest returns a request about the real shard, and the number of the copy that it was about, or "".
func realRequest(request resp.Value) (words []string, number string) {
	for _, word := range request.Elems {
		words = append(words, word.Str)
	}
	if len(words) < 3 || words[0] != "SENTINEL" {
		return words, ""
	}
	words[2], number, _ = strings.Cut(words[2], copyMark)
	if words[1] == "FRONT-SHARDS" { // The sentinels know nothing of the front port's list.
		words = words[:3]
	}
	return words, number
}

func (c *shardCopies) show(w *resp.Writer, reply resp.Value, number string) {
	switch reply.Kind {
	case resp.KindArray:
		w.Array(len(reply.Elems))
		for _, element := range reply.Elems {
			c.show(w, element, number)
		}
	case resp.KindBulk:
		w.BulkString(c.rewrite(reply.Str, number))
	case resp.KindSimple:
		w.Simple(reply.Str)
	case resp.KindError:
		w.Error(reply.Str)
	default:
		w.Null()
	}
}

// rewrite changes a text if it is a list of ports, a roster or a shard's ID.
func (c *shardCopies) rewrite(text, number string) string {
	if list, err := shardlist.ParsePorts(text); err == nil {
		for i := 0; len(list.Shards) < c.total; i++ {
			name, _, _ := strings.Cut(list.Shards[i].Name, copyMark)
			number := fmt.Sprintf("%04d", i)
			copied := shardlist.Named{ID: copyID(list.Shards[i].ID, number), Name: name + copyMark + number}
			list.Shards = append(list.Shards, copied)
		}
		return list.String()
	}
	if roster, ok := checkin.ParseRoster(text); ok {
		for i, member := range roster.Members {
			roster.Members[i].Address = c.relays[member.Address]
		}
		return roster.String()
	}
	if shardlist.IsID(text) {
		return copyID(text, number)
	}
	return text
}

func copyID(id, number string) string { return id[:len(id)-len(number)] + number }
