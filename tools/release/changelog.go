package main

import (
	"fmt"
	"strings"
	"time"
)

const unreleasedHeading = "\n## Unreleased\n"

// checkUnreleased refuses a changelog whose section Unreleased is missing, or has nothing but headings.
func checkUnreleased(changelog string) error {
	_, rest, found := strings.Cut(changelog, unreleasedHeading)
	if !found {
		return fmt.Errorf("%s has no section Unreleased", changelogFile)
	}
	for line := range strings.Lines(rest) {
		if strings.HasPrefix(line, "## ") {
			break
		}
		if strings.TrimSpace(line) != "" && !strings.HasPrefix(line, "#") {
			return nil
		}
	}
	return fmt.Errorf("the section Unreleased of %s is empty: say what has changed", changelogFile)
}

// dateUnreleased moves the entries of the section Unreleased under a new heading with the release's number and date.
func dateUnreleased(changelog, number string, day time.Time) string {
	heading := fmt.Sprintf("\n## %s (%s)\n", number, day.Format(time.DateOnly))
	return strings.Replace(changelog, unreleasedHeading, unreleasedHeading+heading, 1)
}
