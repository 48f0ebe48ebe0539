package console

import (
	"fmt"
	"slices"
	"strconv"

	"valkey/cli/options"
	"valkey/frontend/resp"
)

// measure describes how to get the size of a value of one data type, and accumulates the statistics for that type.
type measure struct {
	name, command, unit string

	keys, size int64
	biggest    int64
	// key is the name of the biggest key so far, quoted.
	key string
}

func measures() []*measure {
	return []*measure{
		{name: "string", command: "STRLEN", unit: "bytes"}, {name: "list", command: "LLEN", unit: "items"},
		{name: "set", command: "SCARD", unit: "members"}, {name: "hash", command: "HLEN", unit: "fields"},
		{name: "zset", command: "ZCARD", unit: "members"}, {name: "stream", command: "XLEN", unit: "entries"},
	}
}

// survey is the state of a --bigkeys or --memkeys scan.
type survey struct {
	*progress
	types  []*measure
	memory bool
	// length is the total length of all key names, in bytes.
	length int64
}

// bigKeys finds the keys with the most elements, or those that take the most memory.
func (s *session) bigKeys(memory bool) error {
	p, err := s.beginWalk("biggest")
	if err != nil {
		return err
	}
	v := &survey{progress: p, types: measures(), memory: memory}
	if memory {
		for _, m := range v.types {
			m.unit = "bytes"
		}
	}
	stopped, err := s.walk(100, v.visit)
	if err != nil {
		return err
	}
	v.summary(stopped)
	v.report()
	return nil
}

func (v *survey) visit(keys []string) error {
	s := v.s
	names, err := s.each(keys, func(i int) []string { return []string{"TYPE", keys[i]} })
	if err != nil {
		return err
	}
	types := make([]*measure, len(keys))
	for i, name := range names {
		if name.IsError() {
			return options.Sayf("TYPE returned an error: %s", name.Str)
		}
		types[i] = v.typeOf(name.Str)
	}
	sizes, err := s.each(keys, func(i int) []string { return v.sizeOf(types[i], keys[i]) })
	if err != nil {
		return err
	}
	percent := v.percent()
	for i, m := range types {
		if m == nil {
			continue // The key was deleted after the SCAN.
		}
		if sizes[i].IsError() {
			fmt.Fprintf(s.errs, "Warning:  %s on '%s' failed (may have changed type)\n", m.command,
				s.set.style.Clean(nil, keys[i]))
		}
		v.length += int64(len(keys[i]))
		v.count()
		m.keys++
		m.size += sizes[i].Int
		if size := sizes[i].Int; size > m.biggest {
			m.biggest, m.key = size, string(resp.AppendQuoted(nil, keys[i]))
			fmt.Fprintf(s.out, "[%05.2f%%] Biggest %-6s found so far '%s' with %d %s\n", percent, m.name, m.key, size, m.unit)
		}
	}
	return nil
}

// typeOf returns the measure for the type name, creating it if needed. It returns nil for "none", a deleted key.
func (v *survey) typeOf(name string) *measure {
	if name == "none" {
		return nil
	}
	i := slices.IndexFunc(v.types, func(m *measure) bool { return m.name == name })
	if i < 0 {
		i = len(v.types)
		v.types = append(v.types, &measure{name: name, unit: "?"}) // a module's data type
	}
	return v.types[i]
}

// sizeOf returns the command that gets the size of key, or nil if the key is gone or its type has no such command.
func (v *survey) sizeOf(m *measure, key string) []string {
	switch {
	case m == nil || m.command == "" && !v.memory:
		return nil
	case !v.memory:
		return []string{m.command, key}
	case v.s.set.samples > 0:
		return []string{"MEMORY", "USAGE", key, "SAMPLES", strconv.Itoa(v.s.set.samples)}
	}
	return []string{"MEMORY", "USAGE", key}
}

func (v *survey) report() {
	out, all := v.s.out, float64(max(v.sampled, 1))
	fmt.Fprintf(out, "Total key length in bytes is %d (avg len %.2f)\n\n", v.length, float64(v.length)/all)
	for _, m := range v.types {
		if m.key != "" {
			fmt.Fprintf(out, "Biggest %6s found '%s' has %d %s\n", m.name, m.key, m.biggest, m.unit)
		}
	}
	fmt.Fprintln(out)
	for _, m := range v.types {
		fmt.Fprintf(out, "%d %ss with %d %s (%05.2f%% of keys, avg size %.2f)\n", m.keys, m.name, m.size, m.unit,
			100*float64(m.keys)/all, float64(m.size)/float64(max(m.keys, 1)))
	}
}
