package main

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
)

//go:embed known.txt
var knownText string

// listable are the checks that known.txt may excuse. Their failure harms no data.
var listable = []check{checkTask, checkService, checkRecovery}

// knownFailure is a line of known.txt.
type knownFailure struct {
	check   check
	values  []string
	symptom string
	subject string
}

func parseKnown(text string) (known []knownFailure, err error) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		columns := strings.Split(line, "|")
		for i := range columns {
			columns[i] = strings.TrimSpace(columns[i])
		}
		if len(columns) != 4 || slices.Contains(columns, "") {
			return nil, fmt.Errorf("known.txt: %q is not \"check | values | symptom | subject\"", line)
		}
		if !slices.Contains(listable, check(columns[0])) {
			return nil, fmt.Errorf("known.txt: only failures of %v can be listed, not of %q", listable, columns[0])
		}
		if _, err := selectCrossings(columns[1]); err != nil {
			return nil, fmt.Errorf("known.txt: %w", err)
		}
		known = append(known, knownFailure{check(columns[0]), strings.Split(columns[1], ","), columns[2], columns[3]})
	}
	return known, nil
}

func (k knownFailure) covers(c crossing, f failure) bool {
	return k.check == f.check && c.hasAll(k.values) && strings.Contains(f.err.Error(), k.symptom)
}
