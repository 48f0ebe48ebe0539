package primary

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/server/repl"
)

// TestMessagesPrecedeTheirPartOfTheStream checks that receipt messages reach a replica before the writes that they
// describe. It reads from the feed in random sizes at random moments, including in the middle of a batch and before the
// first message.
func TestMessagesPrecedeTheirPartOfTheStream(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		history := repl.New(repl.NoID, 1<<10)
		history.Activate()
		feed := &streamFeed{reader: history.Read(0)}
		var sent []byte
		pull := func() bool {
			b := feed.Next(1 + random.IntN(100_000))
			if len(b) > 0 {
				n := 1 + random.IntN(len(b))
				sent = append(sent, b[:n]...)
				feed.Sent(n)
			}
			return len(b) > 0
		}
		padding := func() []byte { return make([]byte, []int{0, 10, 100, 70_000}[random.IntN(4)]) }

		const batches, firstWithMessage, longest = 40, 5, 20
		outOfBand := repl.NewOutOfBandLog()
		for n := range batches {
			if n == firstWithMessage {
				feed.start.Store(&outOfBandStart{log: outOfBand, reader: outOfBand.Read(), offset: history.Offset()})
			}
			history.Append(repl.AnyDB, resp.AppendCommand(nil, []byte("SET"), fmt.Append(nil, n), padding()))
			for random.IntN(2) == 0 {
				pull()
			}
			if n == longest {
				outOfBand.Add(fmt.Append(nil, n, " "), make([]byte, 2<<20))
			} else if n >= firstWithMessage {
				outOfBand.Add(fmt.Append(nil, n, " "), padding())
			}
			outOfBand.Seal(history.Offset())
		}
		for pull() {
			continue
		}

		writes, messages := 0, firstWithMessage
		for len(sent) > 0 {
			argv, size, err := new(resp.Parser).Next(sent, nil, &resp.Limits{BulkMax: len(sent)})
			if size == 0 {
				t.Fatalf("seed %d: a command is torn after %d writes: %v", seed, writes, err)
			}
			sent = sent[size:]
			number, _, _ := bytes.Cut(argv[1], []byte(" "))
			next := &writes
			if string(argv[0]) == repl.OutOfBandCommand {
				next = &messages
			}
			if string(number) != strconv.Itoa(*next) || next == &writes && writes >= messages {
				t.Fatalf("seed %d: %s %s follows %d writes and %d messages", seed, argv[0], number, writes, messages)
			}
			*next++
		}
		if writes != batches || messages != batches {
			t.Errorf("seed %d: %d writes and %d messages have come", seed, writes, messages)
		}
	}
}

// fixedUsers is a Users whose message is its own text.
type fixedUsers string

func (u fixedUsers) Offer() (key string, shares bool) { return "", true }
func (u fixedUsers) Message(bool) []byte              { return []byte(u) }

// drain returns all that feed has to send, which it takes in pieces of up to limit bytes.
func drain(feed repl.Feed, limit int) string {
	var sent strings.Builder
	for b := feed.Next(limit); len(b) > 0; b = feed.Next(limit) {
		sent.Write(b)
		feed.Sent(len(b))
	}
	return sent.String()
}

func TestUsersAndMessagesInterleave(t *testing.T) {
	message := func(text string) string { return string(bytes.Join(repl.AppendOutOfBand(nil, []byte(text)), nil)) }
	for _, limit := range []int{1, 5, 1 << 20} {
		history, outOfBand := repl.New(repl.NoID, 1<<10), repl.NewOutOfBandLog()
		history.Activate()
		feed := &streamFeed{reader: history.Read(0)}
		write := func(text string) { history.Append(repl.AnyDB, []byte(text)) }
		endBatch := func(users fixedUsers, receipt string) {
			feed.fill(users)
			outOfBand.Add([]byte(receipt))
			outOfBand.Seal(history.Offset())
		}
		expect := func(when, want string) {
			t.Helper()
			if got := drain(feed, limit); got != want {
				t.Fatalf("in pieces of %d bytes, %s: got %q, want %q", limit, when, got, want)
			}
		}

		feed.start.Store(&outOfBandStart{log: outOfBand, reader: outOfBand.Read(), opening: [][]byte{[]byte("opening ")}})
		feed.stopAt(0)
		feed.fill(fixedUsers("users0 "))
		expect("at the start", "users0 opening ")

		write("a ")
		feed.stopAt(history.Offset())
		write("b ")
		expect("within a batch", "")
		endBatch("users1 ", "ab")
		expect("after a batch", message("ab")+"a users1 b ")

		for _, text := range []string{"c ", "d "} {
			write(text)
			feed.stopAt(history.Offset())
			endBatch(fixedUsers("users after "+text), text)
		}
		expect("two batches behind", message("c ")+message("d ")+"c users after d d ")

		write("e ")
		feed.stopAt(history.Offset())
		write("f ")
		outOfBand.Seal(history.Offset())
		expect("while the users are missing", "e ")
		endBatch("users2 ", "later")
		expect("once they are there", "users2 f "+message("later"))
	}
}

func TestStreamFeedAllocatesNothing(t *testing.T) {
	history, outOfBand := repl.New(repl.NoID, 1<<20), repl.NewOutOfBandLog()
	history.Activate()
	feed := &streamFeed{reader: history.Read(0)}
	feed.start.Store(&outOfBandStart{log: outOfBand, reader: outOfBand.Read()})
	write, receipt := []byte("write"), []byte("receipt")
	allocations := testing.AllocsPerRun(100, func() {
		history.Append(repl.AnyDB, write)
		outOfBand.Add(receipt)
		outOfBand.Seal(history.Offset())
		for b := feed.Next(16); len(b) > 0; b = feed.Next(16) {
			feed.Sent(len(b))
		}
	})
	if allocations != 0 || feed.reader.Offset() != history.Offset() {
		t.Errorf("a batch takes %v allocations, and the feed is at %d of %d", allocations, feed.reader.Offset(),
			history.Offset())
	}
}
