package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"time"
)

// record appends the medians of a comparison to a file, a line per row: date, commit, machine, row, ours, theirs,
// ratio, separated by tabs. docs/bench.tsv is such a series.
func record(path string, sides []*side) error {
	if len(sides) < 2 {
		return fmt.Errorf("-record needs another server to compare with (VALKEY=<folder>)")
	}
	commit, err := exec.Command("git", "describe", "--always", "--dirty").Output()
	if err != nil {
		return fmt.Errorf("name the commit: %w", err)
	}
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	writeSeries(f, time.Now().Format(time.DateOnly)+"\t"+strings.TrimSpace(string(commit))+"\t"+machine(), sides)
	return f.Close()
}

func writeSeries(w io.Writer, run string, sides []*side) {
	for _, row := range sides[0].rows {
		ours, theirs := median(sides[0].figures[row]), median(sides[1].figures[row])
		fmt.Fprintf(w, "%s\t%s\t%.2f\t%.2f\t%.2f\n", run, row, ours, theirs, ours/theirs)
	}
}

// machine names the processor and its cores.
func machine() string {
	model := runtime.GOARCH
	info, _ := os.ReadFile("/proc/cpuinfo") // without it, the architecture will do
	if m := regexp.MustCompile(`model name\s*: (.*)`).FindSubmatch(info); m != nil {
		model = string(m[1])
	}
	return fmt.Sprintf("%d x %s", runtime.NumCPU(), model)
}
