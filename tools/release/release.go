package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"valkey/internal/version"
)

const (
	versionFile   = "internal/version/VERSION"
	chartFile     = "dist/helm/valkey/Chart.yaml"
	changelogFile = "CHANGELOG.md"
)

var errNoVersion = errors.New("name the new version, as in: make release VERSION=1.2.3")

// releaser works on one repository.
type releaser struct {
	root string
	// run runs every command except git; tests replace it.
	run   func(dir string, words ...string) error
	out   io.Writer
	today time.Time
}

// release makes the release number and builds its packages. It prepares the commit in a scratch worktree, so that the
// repository gets all of it or nothing.
func (r releaser) release(number string) error {
	if err := r.check(number); err != nil {
		return err
	}
	err := inWorktree(r.root, "HEAD", func(tree string) error {
		if err := r.setVersion(tree, number); err != nil {
			return err
		}
		if err := r.freeze(tree, tree, number); err != nil {
			return err
		}
		if err := r.verify(tree); err != nil {
			return err
		}
		return r.commit(tree, number)
	})
	if err != nil {
		return fmt.Errorf("%w; nothing was changed", err)
	}
	// Unset the VERSION that make passes on, which dist/packages/build would take for the packages' full version string.
	if err := r.run(r.root, "env", "-u", "VERSION", "-u", "MAKEFLAGS", "make", "packages"); err != nil {
		return fmt.Errorf("%w; %s is committed, so go on with: make packages", err, number)
	}
	fmt.Fprintf(r.out, "\nRelease %s is committed, and bin/packages has its packages and SHA256SUMS. To publish it:\n"+
		"  git tag -a v%[1]s -m 'Release %[1]s'\n  git push --follow-tags\n  make image\n", number)
	return nil
}

// check returns the reason, if any, why HEAD cannot become the release number.
func (r releaser) check(number string) error {
	next, err := version.Parse(number)
	if err != nil {
		return err
	}
	changes, err := git(r.root, "status", "--porcelain", "--untracked-files=normal")
	if err != nil {
		return err
	}
	if changes != "" {
		return fmt.Errorf("the tree has changes that are not committed:\n%s", changes)
	}
	text, err := os.ReadFile(filepath.Join(r.root, versionFile))
	if err != nil {
		return err
	}
	current, err := version.Parse(strings.TrimSpace(string(text)))
	if err != nil {
		return fmt.Errorf("%s: %w", versionFile, err)
	}
	if next.Compare(current) <= 0 {
		return fmt.Errorf("%s is not later than the last release, %s", next, current)
	}
	changelog, err := os.ReadFile(filepath.Join(r.root, changelogFile))
	if err != nil {
		return err
	}
	return checkUnreleased(string(changelog))
}

var chartVersions = regexp.MustCompile(`(?m)^(version: |appVersion: ")[\d.]+`)

func (r releaser) setVersion(tree, number string) error {
	return errors.Join(
		edit(tree, versionFile, func(string) string { return number + "\n" }),
		edit(tree, chartFile, func(chart string) string { return chartVersions.ReplaceAllString(chart, "${1}"+number) }),
		edit(tree, changelogFile, func(changelog string) string { return dateUnreleased(changelog, number, r.today) }),
	)
}

// commit commits the worktree, and moves the repository's branch to that commit.
func (r releaser) commit(tree, number string) error {
	if _, err := git(tree, "add", "--all"); err != nil {
		return err
	}
	const why = "Its formats and its surface are frozen, so that the tests hold every later release to them."
	if _, err := git(tree, "commit", "-m", "version: release "+number, "-m", why); err != nil {
		return err
	}
	commit, err := git(tree, "rev-parse", "HEAD")
	if err != nil {
		return err
	}
	_, err = git(r.root, "merge", "--ff-only", commit)
	return err
}

func edit(tree, file string, change func(string) string) error {
	name := filepath.Join(tree, file)
	text, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	return os.WriteFile(name, []byte(change(string(text))), 0o644)
}
