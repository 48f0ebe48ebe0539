package pages_test

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"valkey/cli/benchmark"
	"valkey/cli/console"
	"valkey/cmd/internal/archiving"
	"valkey/cmd/internal/pages"
)

//go:generate go test -count=1 -run ^TestManualsAreCurrent$ -generate .
var generate = flag.Bool("generate", false, "write the files")

// TestManualsAreCurrent compares the manual pages and completions that packages install with what the programs say;
// with -generate it writes them.
func TestManualsAreCurrent(t *testing.T) {
	dist := filepath.Join("..", "..", "..", "dist")
	for _, p := range append(pages.All(), console.Page(), benchmark.Page(), archiving.Page()) {
		for name, want := range map[string]string{
			"man/" + p.Name + ".1":       p.Man(),
			"completions/bash/" + p.Name: p.Bash(),
			"completions/zsh/_" + p.Name: p.Zsh(),
		} {
			file := filepath.Join(dist, name)
			if *generate {
				if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if got, err := os.ReadFile(file); err != nil || string(got) != want {
				t.Errorf("%s is not current: run `make generate` (%v)", file, err)
			}
		}
	}
}
