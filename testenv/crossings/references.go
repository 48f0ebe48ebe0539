package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

// These name the programs of a comparison, in its output and its folders.
const (
	ours        = "ours"
	stock       = "stock"
	lastRelease = "release"
)

// reference is other programs, with which ours are compared.
type reference struct {
	name, bin string
	// shipped is as much of our packages' configuration as these programs accept.
	shipped configFiles
}

// referencesFor returns the references that have the mode of trial c.
func (o options) referencesFor(c crossing) (found []reference) {
	for _, r := range o.references {
		if r.name != stock || !c.mode.isStrict() {
			found = append(found, r)
		}
	}
	return found
}

// findReferences returns the references whose folders are given, and prints what is missing or left out.
func findReferences(ctx context.Context, o options) (found []reference, err error) {
	for _, given := range []struct{ name, bin, variable string }{
		{stock, o.valkey, "VALKEY"}, {lastRelease, o.from, "FROM"},
	} {
		if given.bin == "" {
			fmt.Printf("!!! SKIPPED the comparison with %s: %s names no folder\n", given.name, given.variable)
			continue
		}
		r := reference{given.name, given.bin, maps.Clone(o.shipped)}
		for _, kind := range []string{"server", "sentinel"} {
			if err := r.dropRefusedLines(ctx, filepath.Join(o.dir, r.name), kind); err != nil {
				return nil, fmt.Errorf("%s: %w", given.variable, err)
			}
		}
		found = append(found, r)
	}
	return found, nil
}

// refusedLine matches the quotation in a program's complaint about its configuration.
var refusedLine = regexp.MustCompile(`>>> '(.+)'`)

// dropRefusedLines removes the lines that a server or a sentinel complains of from its file, until it starts.
func (r reference) dropRefusedLines(ctx context.Context, dir, kind string) error {
	program := "valkey-" + kind
	for {
		log, err := r.tryStart(ctx, dir, kind)
		if err == nil {
			return nil
		}
		quoted := refusedLine.FindStringSubmatch(log)
		if quoted == nil || !strings.Contains(r.shipped[program], "\n"+quoted[1]+"\n") {
			return fmt.Errorf("%s does not start: %w\n%s", program, err, log)
		}
		fmt.Printf("%s runs without %q\n", r.name, quoted[1])
		r.shipped[program] = strings.Replace(r.shipped[program], "\n"+quoted[1]+"\n", "\n", 1)
	}
}

// tryStart starts one process on a network of its own, and returns an error unless it answers.
func (r reference) tryStart(ctx context.Context, dir, kind string) (log string, err error) {
	bridge, err := lab.OpenBridge(dir)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, bridge.Close(), os.RemoveAll(dir)) }()
	a := access{ctx: ctx, base: r.shipped}
	if a.host, err = bridge.AddHost(r.name); err != nil {
		return "", err
	}
	config := "requirepass " + serverPassword + "\n"
	if kind == "sentinel" {
		config += fmt.Sprintf("sentinel monitor %s %v %d 2\n", ha.Name, a.host.IP, serverPort)
	}
	p, err := a.newProcess(a.host, kind, filepath.Join(r.bin, "valkey-"+kind), sentinelPort)
	if err := errors.Join(err, p.configure(config), p.Start()); err != nil {
		return "", err
	}
	defer p.Kill()
	_ = testenv.Poll(ctx, patience, testenv.Until(func() bool { // err keeps the last answer.
		_, err = p.ask("PING")
		return err == nil || !p.Running()
	}))
	return p.Log(), err
}
