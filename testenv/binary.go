package testenv

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"valkey/internal/invariant"
)

// binVariable is the environment variable for the folder of the binaries under test. Main sets it after building them,
// and skips the build if it is already set.
const binVariable = "VALKEY_BIN"

// Main builds the server into a temporary folder, runs the tests of a package and returns the exit code.
// VALKEY_BIN=<folder> tests binaries that are there already, such as ones built with -race.
func Main(m *testing.M) int {
	flag.Parse()
	if os.Getenv(binVariable) != "" {
		return m.Run()
	}
	dir, err := os.MkdirTemp("", "valkey-bin-")
	if err != nil {
		fmt.Fprintln(os.Stderr, "testenv:", err)
		return 1
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary folder that stays is no failure of the tests
	if err := Build(dir); err != nil {
		fmt.Fprintln(os.Stderr, "testenv:", err)
		return 1
	}
	if err := os.Setenv(binVariable, dir); err != nil {
		fmt.Fprintln(os.Stderr, "testenv:", err)
		return 1
	}
	return m.Run()
}

// Build compiles the programs of this repository into a folder, the way the test itself was compiled: under the race
// detector, with assertions, or plainly.
func Build(dir string) error { return BuildProgram(dir, "...") }

// BuildProgram is like Build, but compiles only ./cmd/<name>.
func BuildProgram(dir, name string) error {
	root, err := ModuleRoot()
	if err != nil {
		return err
	}
	cmd := exec.Command("go", "build", "-o", dir+string(filepath.Separator))
	cmd.Dir = root
	// PGO would recompile every package. Without PGO, the packages are already cached from the build of the test.
	cmd.Args = append(cmd.Args, "-pgo=off", fmt.Sprintf("-race=%t", raceEnabled))
	if invariant.Enabled {
		cmd.Args = append(cmd.Args, "-tags", "invariants,"+os.Getenv("VALKEY_TAGS"))
	}
	cmd.Args = append(cmd.Args, "./cmd/"+name)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("testenv: go build ./cmd/%s: %w\n%s", name, err, out)
	}
	return nil
}

// ModuleRoot walks up to the folder of go.work, which is that of the programs' module.
func ModuleRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("testenv: %w", err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.work")); err == nil {
			return dir, nil
		}
		up := filepath.Dir(dir)
		if up == dir {
			return "", fmt.Errorf("testenv: no go.work above the working folder")
		}
		dir = up
	}
}
