// Package effects collects effects, and propagates them to the append-only file and the replication stream. An effect
// is a command that repeats a write in deterministic form.
package effects

import (
	"slices"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/repl"
	"valkey/store"
)

// Sink receives effects under the engine lock, in the order of execution.
type Sink interface {
	// Append takes one RESP-encoded command, which runs in the database db or in AnyDB. The bytes are valid only during
	// the call.
	Append(db int, command []byte)
}

// PieceSink is a Sink that takes a command in pieces, so that a long argument needs no copy on its way.
type PieceSink interface {
	Sink
	// Continue adds to the command that Append has begun.
	Continue(piece []byte)
}

// LongArgumentMin is the smallest length of an argument that is passed to the sinks straight from the request, without
// a copy.
const LongArgumentMin = 16 << 10

// AnyDB is the database of a command that works on no database, such as MULTI.
const AnyDB = -1

// Sinks says which sinks an effect is for.
type Sinks uint8

// The sinks: the append-only file, and the replicas with their backlog.
const (
	ToAOF Sinks = 1 << iota
	ToReplicas
	ToAll = ToAOF | ToReplicas
)

// Options are what a Log needs.
type Options struct {
	Commands  *command.Catalog
	Store     *store.Store
	History   *repl.History
	States    *state.Register
	Observers *observe.List
}

// Log records effects and propagates them. The engine lock guards it.
type Log struct {
	commands  *command.Catalog
	store     *store.Store
	history   *repl.History
	states    *state.Register
	observers *observe.List

	// aof is nil while the append-only file is off.
	aof Sink
	// stream is the replication history, except in tests. It is nil while effects must not reach the replicas.
	stream  Sink
	pending Pending
	// gaps counts the calls of NoteGap.
	gaps uint64

	// parsed is the scratch space of report.
	parsed observe.Effect
	// refs is the scratch space of parse.
	refs []command.KeyRef
}

// Pending holds the effects that the outermost running command has recorded. They are propagated together when it ends,
// so that a reader of the file or the stream never stops between them.
type Pending struct {
	// wire holds the commands in wire form, back to back.
	wire []byte
	// list has one entry for each command in wire, in the same order.
	list []effect
	// holds counts the calls of Hold that await their Release. At 0, an effect is propagated at once.
	holds int
	// spilled is how many bytes Spill has already sent to the sinks, MULTI included.
	spilled int
	// rider is nil unless SetRider has been called since the last propagation.
	rider Rider
}

type effect struct {
	db int
	to Sinks
	// lapse is true for a deletion by expiry or eviction.
	lapse bool
	// end is the index in Pending.wire at which the command ends.
	end int

	// long is an argument that stays in the request and is missing from Pending.wire, or nil.
	long []byte
	// longAt is the index in Pending.wire at which long belongs.
	longAt int
}

const (
	// wireKept is the largest buffer that is kept for the next effects, in bytes.
	wireKept = 1 << 20
	// spillMin is how many bytes of effects must be pending before Spill sends them.
	spillMin = wireKept / 4
)

var wireMulti, wireExec = []byte("*1\r\n$5\r\nMULTI\r\n"), []byte("*1\r\n$4\r\nEXEC\r\n")

// New returns a Log whose only sink is the replication history.
func New(o Options) *Log {
	return &Log{
		commands: o.Commands, store: o.Store, history: o.History, states: o.States, observers: o.Observers, stream: o.History,
	}
}

// AOF returns the sink of the append-only file, or nil.
func (l *Log) AOF() Sink { return l.aof }

// SetAOF sets the sink of the append-only file; nil switches it off.
func (l *Log) SetAOF(s Sink) { l.aof = s }

// NoteGap records that a replay of the append-only file may no longer give the data in memory.
func (l *Log) NoteGap() { l.gaps++ }

// Gaps counts the calls of NoteGap.
func (l *Log) Gaps() uint64 { return l.gaps }

// Stream returns the sink of the replicas, or nil.
func (l *Log) Stream() Sink { return l.stream }

// SetStream replaces the sink of the replicas; nil switches it off.
func (l *Log) SetStream(s Sink) { l.stream = s }

// Wanted reports whether a sink or an observer takes effects, so that building one is worth the work.
func (l *Log) Wanted() bool { return l.aof != nil || l.streams() || l.observers.WantEffects() }

// streams reports whether effects are added to the replication stream. A replica forwards its primary's bytes instead.
// With an append-only file the offset must grow even without replicas, because WAITAOF compares offsets.
func (l *Log) streams() bool {
	return l.stream != nil && !l.states.Any(state.Replica) && (l.aof != nil || l.history.Active())
}

// Record adds an effect.
func (l *Log) Record(to Sinks, db int, argv [][]byte) { l.RecordCommand(to, db, argv, Known{}) }

// RecordLapse adds a deletion by expiry or eviction, for all sinks.
func (l *Log) RecordLapse(db int, argv [][]byte) {
	l.RecordCommand(ToAll, db, argv, Known{lapse: true})
}

// RecordWords adds a command that the server issues itself, and that works on no database, for all sinks.
func (l *Log) RecordWords(words ...string) {
	argv := make([][]byte, len(words))
	for i, word := range words {
		argv[i] = []byte(word)
	}
	l.Record(ToAll, AnyDB, argv)
}

// Known is what the dispatcher has already found out about an effect.
type Known struct {
	// Cmd is nil if the command has not been looked up.
	Cmd *command.Decl
	// Hash is the hash of the command's only key. It is valid only if Hashed is true.
	Hash   uint64
	Hashed bool

	// Request holds arguments that stay intact until Propagate, and so need no copy before then. It may be nil.
	Request [][]byte

	// lapse is true for a deletion by expiry or eviction.
	lapse bool
}

// RecordCommand is Record for a command that has been looked up before.
func (l *Log) RecordCommand(to Sinks, db int, argv [][]byte, known Known) {
	if !l.Wanted() {
		return
	}
	if l.observers.WantEffects() || l.states.Any(state.StreamBlocked) {
		to = l.report(to, db, argv, known)
	}
	if to == 0 {
		return
	}
	p := &l.pending
	w := resp.Writer{Buf: p.wire}
	p.list = append(p.list, effect{db: db, to: to, lapse: known.lapse})
	f := &p.list[len(p.list)-1]
	if long := l.longArgument(argv, known.Request); long > 0 {
		f.long, f.longAt = argv[long], w.CommandWithout(argv, long)
	} else {
		w.Command(argv)
	}
	p.wire, f.end = w.Buf, len(w.Buf)
	if p.holds == 0 {
		l.Propagate(true)
	}
}

// longArgument returns the index of the longest argument in argv if the sinks can take it from request without a copy,
// and otherwise 0.
func (l *Log) longArgument(argv, request [][]byte) (long int) {
	if request == nil || !takesPieces(l.aof) || !takesPieces(l.stream) {
		return 0
	}
	for i, arg := range argv {
		if len(arg) > len(argv[long]) {
			long = i
		}
	}
	same := func(arg []byte) bool { return len(arg) > 0 && &arg[0] == &argv[long][0] }
	if len(argv[long]) < LongArgumentMin || !slices.ContainsFunc(request, same) {
		return 0
	}
	return long
}

func takesPieces(s Sink) bool {
	_, ok := s.(PieceSink)
	return ok || s == nil
}

// report shows an effect to the observers, and returns the sinks that are to get it. While the replication stream must
// not grow (state.StreamBlocked), it drops messages such as PUBLISH; no data changes in that state.
func (l *Log) report(to Sinks, db int, argv [][]byte, known Known) Sinks {
	e := &l.parsed
	e.DB = db
	e.Argv = argv
	e.Replicated, e.Logged = to&ToReplicas != 0, to&ToAOF != 0
	l.parse(e, known)
	message := e.Cmd != nil && e.Cmd.Flags&(command.Write|command.Readonly) == 0 && len(e.Keys) == 0
	if message && e.Replicated && l.states.Any(state.StreamBlocked) {
		to = 0
	} else {
		l.observers.Effect(e)
	}
	e.Argv = nil
	return to
}

// parse finds the command and the keys of an effect.
func (l *Log) parse(e *observe.Effect, known Known) {
	e.Cmd = known.Cmd
	e.Keys = e.Keys[:0]
	e.Malformed = false
	if known.Hashed {
		e.Keys = append(e.Keys, observe.Key{Hash: known.Hash, Written: true})
		return
	}
	if e.Cmd == nil {
		cmd, found := l.commands.Find(e.Argv)
		if !found {
			if len(e.Argv) > 1 {
				e.Keys = append(e.Keys, observe.Key{Hash: l.store.Hash(e.Argv[1]), Written: true})
			}
			return
		}
		e.Cmd = cmd
	}
	var err error
	l.refs, err = e.Cmd.AppendKeys(e.Argv, l.refs[:0])
	e.Malformed = err != nil
	for _, ref := range l.refs {
		written := ref.Flags&command.RO == 0 || e.Cmd.Flags.Has(command.NotesReaders)
		e.Keys = append(e.Keys, observe.Key{Hash: l.store.Hash(e.Argv[ref.Index]), Written: written})
	}
}

// Hold makes the effects that follow stay pending until Propagate. Each Hold is paired with a Release.
func (l *Log) Hold() { l.pending.holds++ }

// Release undoes a Hold, which keeps effects pending. It does not itself propagate them.
func (l *Log) Release() { l.pending.holds-- }

// Held reports whether a command is running whose effects may be incomplete.
func (l *Log) Held() bool { return l.pending.holds > 0 }

// Propagate gives the pending effects to their sinks, and returns their size on the wire. With atomic, several effects
// form a transaction.
func (l *Log) Propagate(atomic bool) (bytes int) {
	if l.pending.rider != nil {
		return l.propagateWithRider()
	}
	if len(l.pending.list) == 0 && l.pending.spilled == 0 {
		return 0
	}
	return l.propagate(atomic)
}

func (l *Log) propagate(atomic bool) (bytes int) {
	p := &l.pending
	written, onlyLapses := l.history.Written(), p.onlyLapses()
	bracketed := p.spilled > 0 || atomic && len(p.list) > 1
	if bracketed {
		l.openTransaction()
	}
	bytes = p.spilled + l.sendPending()
	p.spilled = 0
	if bracketed {
		bytes += len(wireExec)
		l.send(ToAll, AnyDB, wireExec)
	}
	if onlyLapses && l.streams() {
		l.history.NoWriteSince(written)
	}
	if l.observers.WantEffects() {
		l.observers.Propagated(l.history.Offset())
	}
	return bytes
}

// onlyLapses reports whether all pending effects are deletions by expiry or eviction.
func (p *Pending) onlyLapses() bool {
	for i := range p.list {
		if !p.list[i].lapse {
			return false
		}
	}
	return p.spilled == 0
}

// Spill sends a running transaction's effects to the sinks (AOF, replicas) early if they are long, so that they do not
// pile up in memory. A reader applies none of them before the EXEC that Propagate adds. Until then the sinks must stay
// the same, and get nothing else.
func (l *Log) Spill() {
	if p := &l.pending; len(p.wire) >= spillMin && (len(p.list) > 1 || p.spilled > 0) {
		l.openTransaction()
		p.spilled += l.sendPending()
	}
}

// openTransaction sends MULTI, unless Spill has already done so.
func (l *Log) openTransaction() {
	if l.pending.spilled == 0 {
		l.pending.spilled = len(wireMulti)
		l.send(ToAll, AnyDB, wireMulti)
	}
}

// sendPending gives the pending effects to their sinks, forgets them, and returns their size on the wire.
func (l *Log) sendPending() (bytes int) {
	p := &l.pending
	bytes = len(p.wire)
	start := 0
	for i := range p.list {
		f := &p.list[i]
		if f.long == nil {
			l.send(f.to, f.db, p.wire[start:f.end])
		} else {
			l.send(f.to, f.db, p.wire[start:f.longAt])
			l.sendPiece(f.to, f.long)
			l.sendPiece(f.to, p.wire[f.longAt:f.end])
			bytes += len(f.long)
			f.long = nil
		}
		start = f.end
	}
	p.list, p.wire = p.list[:0], p.wire[:0]
	if cap(p.wire) > wireKept {
		p.wire = nil
	}
	return bytes
}

func (l *Log) send(to Sinks, db int, wire []byte) {
	if l.aof != nil && to&ToAOF != 0 {
		l.aof.Append(db, wire)
	}
	if to&ToReplicas != 0 && l.streams() {
		l.stream.Append(db, wire)
	}
}

func (l *Log) sendPiece(to Sinks, piece []byte) {
	if l.aof != nil && to&ToAOF != 0 {
		l.aof.(PieceSink).Continue(piece)
	}
	if to&ToReplicas != 0 && l.streams() {
		l.stream.(PieceSink).Continue(piece)
	}
}

// Count is the number of pending effects.
func (l *Log) Count() int { return len(l.pending.list) }

// Truncate drops all pending effects but the first n.
func (l *Log) Truncate(n int) {
	p, end := &l.pending, 0
	if n > 0 {
		end = p.list[n-1].end
	}
	p.list, p.wire = p.list[:n], p.wire[:end]
}

// Exchange swaps the pending effects with other ones, when a command is suspended or resumed.
func (l *Log) Exchange(other *Pending) { l.pending, *other = *other, l.pending }

// HeldOnce returns an empty Pending on which [Log.Hold] has in effect been called once, as for a command that has just
// begun.
func HeldOnce() Pending { return Pending{holds: 1} }

// Deletion returns the name of the command that propagates a deletion: UNLINK if lazy, and otherwise DEL.
func Deletion(lazy bool) []byte {
	if lazy {
		return wordUnlink
	}
	return wordDel
}

var wordDel, wordUnlink = []byte("DEL"), []byte("UNLINK")
