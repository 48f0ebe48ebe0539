package compat

import (
	"fmt"
	"strings"
)

// fact is a line of commands.txt, which describes one of Valkey's commands.
type fact struct {
	name, group, since string
}

// parseFacts reads lines of the form "name group since".
func parseFacts(text string) (out []fact, err error) {
	for line := range rows(text) {
		w := strings.Fields(line)
		if len(w) != 3 {
			return nil, fmt.Errorf("compat: commands.txt: %q is not of the form `name group since`", line)
		}
		out = append(out, fact{w[0], w[1], w[2]})
	}
	return out, nil
}

// parseNotes reads lines of the form "name # reason", the form of waiting.txt and notes.txt.
func parseNotes(text string) (map[string]string, error) {
	out := map[string]string{}
	for line := range rows(text) {
		name, reason, ok := strings.Cut(line, " # ")
		name = strings.TrimSpace(name)
		if !ok || out[name] != "" {
			return nil, fmt.Errorf("compat: %q is there twice or not of the form `name # reason`", line)
		}
		out[name] = strings.TrimSpace(reason)
	}
	return out, nil
}

// rows are the lines that are neither empty nor comments.
func rows(text string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for line := range strings.Lines(text) {
			line = strings.TrimSuffix(line, "\n")
			if line != "" && line[0] != '#' && !yield(line) {
				return
			}
		}
	}
}
