package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"valkey/internal/version"
)

const (
	goldenFolder = "internal/golden/testdata/"
	goldenNext   = goldenFolder + "next.txt"
)

// frozenPaths returns the files and folders that freeze writes for a release.
func frozenPaths(number string) []string {
	return []string{
		goldenFolder + number + ".txt",
		"testenv/compat/released/" + number + ".txt",
		"testenv/compat/released/" + number + ".tar.gz",
		"sentinel/testdata/releases/" + number + "-entries",
		"sentinel/testdata/releases/" + number + "-snapshot",
	}
}

// freezeEarlier records the formats and behaviour of a release that was made without this tool, and leaves the files
// uncommitted. Of several releases the oldest must come first, since a line of golden test data belongs to the first
// release that had it.
func (r releaser) freezeEarlier(number, commit string) error {
	if _, err := version.Parse(number); err != nil {
		return err
	}
	return inWorktree(r.root, commit, func(source string) error { return r.freeze(source, r.root, number) })
}

// freeze builds the programs in the checkout source, and records their formats and behaviour as release number in the
// checkout target.
func (r releaser) freeze(source, target, number string) error {
	for _, path := range frozenPaths(number) {
		if _, err := os.Stat(filepath.Join(target, path)); err == nil {
			return fmt.Errorf("%s exists, and what is frozen never changes", path)
		}
	}
	bin := filepath.Join(source, "bin")
	if err := r.run(source, "go", "build", "-pgo=off", "-o", bin+"/", "./cmd/..."); err != nil {
		return err
	}
	if err := r.run(target, "env", "VALKEY_BIN="+bin, "go", "test", "-vet=off", "-count=1", "./testenv/compat",
		"-run", "^TestReleased(Surface|Data)$", "-release", number); err != nil {
		for _, path := range frozenPaths(number) { // Remove partial files, which would pass for complete ones.
			err = errors.Join(err, os.RemoveAll(filepath.Join(target, path)))
		}
		return err
	}
	return freezeGolden(source, target, number)
}

// freezeGolden moves lines of golden test data from next.txt in the checkout target into the file of release number. It
// moves only those that next.txt in the checkout source has too.
func freezeGolden(source, target, number string) error {
	shipped, err := os.ReadFile(filepath.Join(source, goldenNext))
	if err != nil {
		return err
	}
	shippedLines := slices.Collect(strings.Lines(string(shipped)))
	var frozen, left strings.Builder
	fmt.Fprintf(&frozen, "# Written by release %s, where it differs from the release before. Never edit.\n", number)
	err = edit(target, goldenNext, func(next string) string {
		for line := range strings.Lines(next) {
			if !strings.HasPrefix(line, "#") && slices.Contains(shippedLines, line) {
				frozen.WriteString(line)
			} else {
				left.WriteString(line)
			}
		}
		return left.String()
	})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(target, goldenFolder, number+".txt"), []byte(frozen.String()), 0o644)
}

// verify runs the tests that check the frozen files of this release and of all earlier ones.
func (r releaser) verify(tree string) error {
	test := []string{"env", "VALKEY_BIN=" + filepath.Join(tree, "bin"), "go", "test", "-vet=off", "-count=1"}
	if err := r.run(tree, append(test, "./internal/golden", "./internal/version", "./tools/release")...); err != nil {
		return err
	}
	return r.run(tree, append(test, "-run", "^Test(Golden|FoldersOfReleases|Released)",
		"./quorum/...", "./sentinel", "./sentinel/ledger", "./sentinel/link", "./testenv/compat")...)
}
