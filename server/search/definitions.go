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

// A snapshot keeps the definitions of indexes, and not their contents, which a backfill makes from the keys. They are
// stored as the commands that create them, in wire form: SELECT and FT.CREATE for each index.

// Definitions is engine.Indexes'.
func (r *Registry) Definitions() (commands []byte) {
	if len(r.all) > 0 {
		r.Counts.Saved.Add(1)
	}
	for _, ix := range r.all {
		commands = resp.AppendCommand(commands, "SELECT", strconv.Itoa(ix.DB()))
		commands = resp.AppendCommand(commands, slices.Concat([]string{"FT.CREATE"}, ix.Schema.Words)...)
	}
	return commands
}

// Restore is engine.Indexes'. A definition that is refused does not keep the others from being created.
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
	var refusals []error
	for in := resp.NewReader(bytes.NewReader(commands)); ; {
		selected, err := readCommand(in, "SELECT")
		if errors.Is(err, io.EOF) {
			return errors.Join(refusals...)
		}
		var words []string
		if err == nil {
			words, err = readCommand(in, "FT.CREATE")
		}
		if err != nil {
			return errors.Join(append(refusals, fmt.Errorf("the definitions are damaged: %w", err))...)
		}
		if err := r.restore(selected[0], words); err != nil {
			refusals = append(refusals, fmt.Errorf("index %q: %w", words[0], err))
		}
	}
}

func (r *Registry) restore(database string, words []string) error {
	db, err := schema.Count(database)
	if err != nil {
		return err
	}
	if db >= r.engine.Store.Databases() {
		return fmt.Errorf("it belongs to database %d: raise 'databases' to %d or more", db, db+1)
	}
	s, err := schema.Parse(words, schema.Widest)
	if err != nil {
		return err
	}
	return r.Create(db, s, true)
}

// readCommand returns the arguments of the next command, which must have a name and at least one of them.
func readCommand(in *resp.Reader, name string) (words []string, err error) {
	v, err := in.Read()
	if err != nil {
		return nil, err
	}
	if len(v.Elems) < 2 || v.Elems[0].Str != name {
		return nil, fmt.Errorf("%s is expected", name)
	}
	for _, word := range v.Elems[1:] {
		words = append(words, word.Str)
	}
	return words, nil
}
