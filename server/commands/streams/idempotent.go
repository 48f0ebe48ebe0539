package streams

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"strings"

	"github.com/zeebo/xxh3"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// producerArg declares XADD's options for the idempotent producers of Redis 8.6. What a stream remembers about
// producers reaches replicas and the AOF as notes: XACK commands for a special group name, which have no effect in
// Valkey.

var producerArg = command.OneOf("idmp",
	command.Str("pid").Tok("IDMPAUTO"),
	command.Block("idmp-with-iid", command.Str("pid"), command.Str("iid")).Tok("IDMP")).Opt().From("8.6.0")

// origin identifies the producer and the message of an idempotent XADD, so that a repeat can be recognized.
type origin struct {
	// producer is the producer's ID, or nil if the XADD is not idempotent.
	producer []byte
	// message is the message's ID. For IDMPAUTO it is nil until it is computed from the entry's content.
	message []byte
}

// parse reads IDMP or IDMPAUTO at argument i, and returns the index of the last argument consumed.
func (o *origin) parse(c *engine.Call, i int, auto bool) (last int, err error) {
	switch {
	case o.producer != nil:
		return i, errProducerTwice
	case auto && len(c.Argv[i+1]) == 0:
		return i, errAutoProducerEmpty
	case len(c.Argv[i+1]) == 0:
		return i, errProducerEmpty
	case auto:
		o.producer = c.Argv[i+1]
		return i + 1, nil
	case len(c.Argv[i+2]) == 0:
		return i, errMessageEmpty
	}
	o.producer, o.message = c.Argv[i+1], c.Argv[i+2]
	return i + 2, nil
}

// contentName computes the message ID for IDMPAUTO: a hash of the fields and values that ignores their order. It is the
// same hash as in Redis, so that a repeated message is still recognized after a migration.
func contentName(pairs [][]byte) []byte {
	var sum, xor xxh3.Uint128
	var pair []byte
	for i := 0; i < len(pairs); i += 2 {
		pair = binary.LittleEndian.AppendUint64(append(pair[:0], pairs[i]...), uint64(len(pairs[i])))
		pair = append(pair, pairs[i+1]...)
		h := xxh3.Hash128(pair)
		sum.Lo += h.Lo
		sum.Hi += h.Hi
		xor.Lo ^= h.Lo
		xor.Hi ^= h.Hi
	}
	name := binary.LittleEndian.AppendUint64(make([]byte, 0, 16), sum.Lo^bits.RotateLeft64(xor.Hi, 1))
	return binary.LittleEndian.AppendUint64(name, sum.Hi^bits.RotateLeft64(xor.Lo, 1))
}

// XCfgSet sets for how long a stream recognizes repeated messages.
var XCfgSet = engine.Command{
	Spec: command.Spec{
		Name: "xcfgset", Group: command.GroupStream, Since: "8.6.0",
		Complexity: "O(N) for N messages that are forgotten",
		Summary:    "Sets for how long, and for how many messages of a producer, a stream recognizes a repetition.",
		Arity:      -2,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Int("duration").Tok("IDMP-DURATION").Opt(), command.Int("maxsize").Tok("IDMP-MAXSIZE").Opt(),
		},
	},
	Run: setWindow,
}

func setWindow(c *engine.Call) error {
	w, err := openExisting(c)
	if err != nil {
		return err
	}
	var given streams.Window
	for i := 2; i < len(c.Argv) && err == nil; i += 2 {
		switch more := i+1 < len(c.Argv); {
		case c.Is(i, "idmp-duration") && more:
			err = windowOption(c, i, &given.Seconds, streams.WindowMax.Seconds, "seconds")
		case c.Is(i, "idmp-maxsize") && more:
			err = windowOption(c, i, &given.Messages, streams.WindowMax.Messages, "entries")
		default:
			err = engine.ErrSyntax
		}
	}
	if err != nil {
		return err
	}
	if given == (streams.Window{}) {
		return errNoSetting
	}
	s := streams.Open(w.Edit(streams.Kind{}))
	old := s.Window()
	s.SetWindow(streams.Window{
		Seconds: cmp.Or(given.Seconds, old.Seconds), Messages: cmp.Or(given.Messages, old.Messages),
	})
	return noted(c, &w, streams.WindowNote(c.Argv[1], s.Window()))
}

// windowOption parses the number after the option at argument i into to. The number must be from 1 to most.
func windowOption(c *engine.Call, i int, to *int64, most int64, unit string) (err error) {
	name := strings.ToUpper(string(c.Argv[i]))
	if *to != 0 {
		return errOptionTwice(name)
	}
	if *to, err = c.Int(i + 1); err == nil && (*to < 1 || *to > most) {
		err = errOptionRange(name, most, unit)
	}
	return err
}

// XIdmpRecord records the producer ID and message ID under which a stream entry was added, so that a repeated XADD is
// recognized. Redis writes this command into its append-only files.
var XIdmpRecord = engine.Command{
	Spec: command.Spec{
		Name: "xidmprecord", Group: command.GroupStream, Since: "8.6.2",
		Complexity: "O(1)",
		Summary:    "Notes that an entry is a producer's message, as a log that is replayed needs it.",
		Arity:      5,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("pid"), command.Str("iid"), command.Str("stream-id")},
	},
	Run: recordMessage,
}

func recordMessage(c *engine.Call) error {
	producer, message := c.Argv[2], c.Argv[3]
	id, err := exactID(c.Argv[4])
	switch {
	case err != nil:
		return err
	case len(producer) == 0:
		return errRecordProducer
	case len(message) == 0:
		return errRecordMessage
	}
	w, err := openExisting(c)
	if err != nil {
		return err
	}
	s := streams.Of(w.Entry().Value())
	switch known, ok := s.Recall(producer, message, c.Wall().Ms()); {
	case c.Client.Replays:
		// Skip the checks for a replayed command: its entry may have been deleted since, and this server may remember message
		// IDs for a different time than the primary.
	case !s.Has(id):
		return errRecordEntry
	case ok && known != id:
		return errRecordDiffers
	}
	streams.Open(w.Edit(streams.Kind{})).Remember(producer, message, id, c.Wall().Ms())
	return noted(c, &w, streams.MessageNote(c.Argv[1], producer, message, id))
}

// openExisting opens the stream at the first key, which must exist.
func openExisting(c *engine.Call) (engine.Write, error) {
	w, err := c.Write(c.Key(1), store.Stream)
	if err == nil && !w.Exists() {
		err = engine.ErrNoKey
	}
	return w, err
}

// noted ends a write, replicates it as the command in note, and replies OK. That command is a special XACK, which has
// no effect in Valkey; see producerArg.
func noted(c *engine.Call, w *engine.Write, note [][]byte) error {
	c.Effect(note...)
	w.Noted(1)
	c.Reply.OK()
	return nil
}

// replayNote handles an XACK for a group that does not exist. If it comes from the primary or the AOF and encodes the
// state of idempotent producers (see producerArg), that state is applied.
func replayNote(c *engine.Call, w *engine.Write) {
	if !c.Client.Replays || !w.Exists() {
		return
	}
	id, err := exactID(c.Argv[3])
	if e, ok := streams.ReadNote(c.Argv[2], id); ok && err == nil {
		// The error is ignored: Add fails only for an element that contradicts earlier ones, which a replicated producer
		// record never does.
		_ = streams.Kind{}.Add(w.Edit(streams.Kind{}), e)
		w.Noted(1)
	}
}
