package main

import (
	"fmt"
	"slices"
	"strings"
)

// skip is a test that skipped.
type skip struct {
	pkg, test, reason string
}

// allowance is a line of skips.txt. It permits the tests in or below folder to skip with a reason that contains words.
type allowance struct {
	folder, words string
}

type allowances []allowance

// parseList returns the lines of skips.txt that apply to a tier.
func parseList(text, tier string) (allowances, error) {
	var listed allowances
	for i, line := range strings.Split(text, "\n") {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		if len(fields) < 3 {
			return nil, fmt.Errorf("skips.txt:%d: want tiers, a folder and words of the reason", i+1)
		}
		if slices.Contains(strings.Split(fields[0], ","), tier) {
			listed = append(listed, allowance{fields[1], strings.Join(fields[2:], " ")})
		}
	}
	return listed, nil
}

func (listed allowances) allow(s skip) bool {
	return slices.ContainsFunc(listed, func(a allowance) bool {
		return strings.HasPrefix(s.pkg+"/", a.folder+"/") && strings.Contains(s.reason, a.words)
	})
}
