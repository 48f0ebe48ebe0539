package search

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"valkey/frontend/resp"
	"valkey/server/search/schema"
)

// A snapshot stores the definitions of indexes but not their contents, which a backfill rebuilds from the keys. The
// definitions are RESP-encoded commands: a SELECT and an FT.CREATE for each index. Aliases, word lists and version
// stamps come after all indexes, because an older release stops reading at the first of them.

// Definitions returns the RESP-encoded commands that recreate the indexes. It implements snapshot.IndexDefinitions.
func (r *Registry) Definitions() (commands []byte) {
	if len(r.all) > 0 {
		r.Counts.Saved.Add(1)
	}
	for _, ix := range r.all {
		commands = resp.AppendCommand(commands, "SELECT", strconv.Itoa(ix.DB()))
		commands = resp.AppendCommand(commands, slices.Concat([]string{"FT.CREATE"}, ix.Schema.Words)...)
	}
	for _, db := range r.Databases() {
		var further []byte
		for _, v := range r.Versions(db) {
			switch {
			case v.IsTombstone():
			case v.IsAlias():
				further = resp.AppendCommand(further, "FT.ALIASUPDATE", v.Name, v.Words[0])
			case v.IsList():
				further = resp.AppendCommand(further, ListCommand(v.Subject, v.Words)...)
			}
			if v.Ms != 0 || v.IsTombstone() {
				further = resp.AppendCommand(further, StampCommand(v)...)
			}
		}
		if len(further) > 0 {
			commands = append(resp.AppendCommand(commands, "SELECT", strconv.Itoa(db)), further...)
		}
	}
	return commands
}

// Restore implements snapshot.IndexDefinitions. A refused definition does not stop the others.
func (r *Registry) Restore(commands []byte) error {
	err := r.replaceAll(commands)
	if err != nil {
		r.Counts.Refused.Add(1)
	} else if len(commands) > 0 {
		r.Counts.Loaded.Add(1)
	}
	return err
}

func (r *Registry) replaceAll(commands []byte) error {
	for len(r.all) > 0 {
		r.Drop(r.all[len(r.all)-1])
	}
	clear(r.lists)
	clear(r.stamps)
	clear(r.digests)
	var refusals []error
	for in, db := resp.NewReader(bytes.NewReader(commands)), 0; ; {
		words, err := readCommand(in)
		if errors.Is(err, io.EOF) {
			return errors.Join(refusals...)
		}
		if err == nil && words[0] == "SELECT" {
			db, err = schema.Count(words[1])
		} else if err == nil {
			refusals = append(refusals, r.restore(db, words[0], words[1:]))
		}
		if err != nil {
			return errors.Join(append(refusals, fmt.Errorf("the definitions are damaged: %w", err))...)
		}
	}
}

// restore runs one of the commands in which a snapshot stores the index definitions. The caller handles SELECT.
func (r *Registry) restore(db int, command string, args []string) error {
	last := args[len(args)-1]
	switch {
	case command == "FT.CREATE":
		if err := r.restoreIndex(db, args); err != nil {
			return fmt.Errorf("index %q: %w", args[0], err)
		}
	case db >= r.server.Store.Databases():
		// The database does not exist. restoreIndex has already reported that for its indexes.
	case command == "FT.ALIASUPDATE":
		if ix := r.Named(db, last); ix != nil { // The index is missing if its definition was refused.
			r.SetAlias(ix, args[0])
		}
	case args[0] == "LIST" && len(args) > 3:
		r.SetList(db, Subject{Scope: args[1], Name: args[2]}, args[3:])
	case !r.ReplayStamp(db, last):
		return fmt.Errorf("the command %.64q is unknown", command)
	}
	return nil
}

func (r *Registry) restoreIndex(db int, words []string) error {
	if db >= r.server.Store.Databases() {
		directive := "databases"
		if r.server.Store.InCluster() {
			directive = "cluster-databases"
		}
		return fmt.Errorf("it belongs to database %d: raise '%s' to %d or more", db, directive, db+1)
	}
	s, err := schema.Parse(words, schema.Widest)
	if err != nil {
		return err
	}
	return r.Create(db, s, true)
}

// readCommand returns the next command, which must have an argument.
func readCommand(in *resp.Reader) (words []string, err error) {
	v, err := in.Read()
	if err != nil {
		return nil, err
	}
	if len(v.Elems) < 2 {
		return nil, errors.New("a command is expected")
	}
	for _, word := range v.Elems {
		words = append(words, word.Str)
	}
	return words, nil
}
