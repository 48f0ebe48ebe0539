package rdb

import (
	"bytes"
	"slices"

	"valkey/internal/integer"
)

// In a forkless full sync, Valkey 9.2 sends writes to already transferred keys as commands between the keys, and the
// replica keeps that snapshot as its data file. This file reads those commands.

// MayHoldCommands reports whether a file of the version can have an ItemCommand.
func (v Version) MayHoldCommands() bool { return v > V80 }

// pathHashWrites are the commands that create or change a path hash, a type of Valkey 9.2 that this server lacks.
var pathHashWrites = []string{"PHSET", "PHMSET", "PHDEL", "PHPATHDEL"}

// command reads a RESP-encoded command into it.Argv.
func (r *Reader) command(it *Item) error {
	it.Kind = ItemCommand
	n, err := r.in.respLength('*')
	if err == nil && n == 0 {
		return r.in.corrupt("a command without words")
	}
	for ; n > 0 && err == nil; n-- {
		var word []byte
		word, err = r.in.respString()
		it.Argv = append(it.Argv, word)
	}
	switch {
	case err != nil:
		return err
	case len(it.Argv) > 1 && slices.Contains(pathHashWrites, string(bytes.ToUpper(it.Argv[0]))):
		return &UnsupportedError{Feature: aPathHash, Key: it.Argv[1], DB: r.db, Passed: true}
	case !r.o.Commands:
		return ErrCommands
	}
	return nil
}

// ErrCommands is returned for a snapshot that contains commands, if the caller cannot run them (ReadOptions.Commands).
var ErrCommands = &ForeignError{Reason: "the snapshot has commands between its keys (forkless sync of Valkey 9.2), " +
	"which can run only while a server starts from it: do that, run SAVE, and use the new file"}

// respLineMax is the maximum length of a RESP header line, such as "$5\r\n".
const respLineMax = 24

// respLength reads a RESP header line that begins with marker, and returns the length in it.
func (in *input) respLength(marker byte) (uint64, error) {
	line := make([]byte, 0, respLineMax)
	for len(line) < respLineMax && !bytes.HasSuffix(line, []byte("\r\n")) {
		b, err := in.byte()
		if err != nil {
			return 0, err
		}
		line = append(line, b)
	}
	if digits, ended := bytes.CutSuffix(line[1:], []byte("\r\n")); ended && line[0] == marker {
		if n, ok := integer.Parse(digits); ok && n >= 0 {
			return uint64(n), nil
		}
	}
	return 0, in.corrupt("a command with %q in place of a length", string(line))
}

func (in *input) respString() ([]byte, error) {
	n, err := in.respLength('$')
	if err != nil {
		return nil, err
	}
	b, err := in.take(n + 2)
	if err != nil {
		return nil, err
	}
	if string(b[n:]) != "\r\n" {
		return nil, in.corrupt("a word of a command is longer than it says")
	}
	return b[:n:n], nil
}
