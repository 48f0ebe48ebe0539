package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"valkey/testenv/ha"
	"valkey/testenv/lab"
	"valkey/testenv/shipped"
)

const downAfterOption, recoveryOption = "down-after-milliseconds", "recover-within-milliseconds"

// readShipped reads the files from which every process starts, and finds the lines that other programs refuse.
func (t *trial) readShipped(ctx context.Context) (err error) {
	if t.shipped, err = shipped.Current(); err != nil {
		return err
	}
	for _, given := range []string{t.valkey, t.from} {
		if given == "" {
			continue
		}
		folder, err := programFolder(given)
		if err != nil {
			return err
		}
		refused, err := lab.RefusedLines(ctx, folder, t.shipped)
		if err != nil {
			return err
		}
		fmt.Printf("%s runs without %q\n", given, refused)
		t.refused = append(t.refused, refused...)
	}
	t.downAfter = cmp.Or(t.downAfter, timeIn(t.shipped.Timeouts(ha.Name), downAfterOption))
	if t.isStrict() {
		t.recoveryTime = timeIn(lab.WithoutLines(t.shipped.Recovery(ha.Name), t.refused), recoveryOption)
	}
	return nil
}

// timeIn returns the value of an option in a sentinel's lines, or 0 if they lack it.
func timeIn(lines, option string) time.Duration {
	var milliseconds time.Duration
	_, value, _ := strings.Cut(lines, option+" "+ha.Name)
	_, _ = fmt.Sscan(value, &milliseconds) // Without the option there is nothing to scan.
	return milliseconds * time.Millisecond
}

// configureServer writes a server's file, with the lines that give it its place in the fleet.
func (t *trial) configureServer(h *lab.Host, place string) error {
	// The role switches the AOF on in every mode.
	text := t.shipped.Server + fmt.Sprintf("appendonly yes\nio-threads %d\n", t.loops)
	if t.isStrict() {
		text += t.shipped.ExactlyOnce
	}
	if t.always {
		text += "appendfsync always\n"
	}
	return t.configure(h, serverPort, text+place)
}

func (f *sentinelFleet) configureSentinel(h *lab.Host) error {
	lines := []string{f.shipped.Sentinel}
	for _, s := range f.shards {
		name, primary := s.view.Name(), cmp.Or(s.primary, s.servers[0])
		lines = append(lines, fmt.Sprintln("sentinel monitor", name, primary.IP, serverPort, groupSize/2+1),
			f.shipped.Timeouts(name), fmt.Sprintln("sentinel", downAfterOption, name, f.downAfter.Milliseconds()))
		if f.recoveryTime > 0 {
			lines = append(lines, f.shipped.Recovery(name))
		}
		if f.valkey != "" { // After a split vote, stock sentinels wait twice this time, which must not count as a stall.
			lines = append(lines, fmt.Sprintln("sentinel failover-timeout", name, 10_000))
		}
	}
	return f.configure(h, sentinelPort, strings.Join(lines, ""))
}

// configure gives a host its file and an empty data folder. Protected mode is off, as the clients have no password.
func (t *trial) configure(h *lab.Host, port int, text string) error {
	text = lab.WithoutLines(text, t.refused) + fmt.Sprintf("port %d\nprotected-mode no\ndir %s\nlogfile %s\n",
		port, filepath.Join(lab.Home, dataFolder), filepath.Join(lab.Home, "log"))
	return errors.Join(os.WriteFile(h.Path(configFile), []byte(text), 0o644), eraseData(h))
}

// setDetection changes how soon the sentinels find the shard's primary down.
func (f *sentinelFleet) setDetection(ctx context.Context, downAfter, recoveryTime time.Duration) error {
	command := []any{"SENTINEL", "SET", f.view.Name(), downAfterOption, downAfter.Milliseconds()}
	if f.recoveryTime > 0 {
		command = append(command, recoveryOption, recoveryTime.Milliseconds())
	}
	return f.tellAll(ctx, f.view.Sentinels, command...)
}

// syncingAlways returns a fault that runs under appendfsync always.
func (f *sentinelFleet) syncingAlways(name string, inject func(context.Context) error) fault {
	if f.always {
		return fault{name, inject}
	}
	return fault{name, func(ctx context.Context) error {
		var servers []*ha.Node
		for _, s := range f.shards {
			servers = append(servers, s.view.Servers...)
		}
		set := func(policy string) error {
			return errors.Join(f.tellAll(ctx, servers, "CONFIG", "SET", "appendfsync", policy),
				f.tellAll(ctx, servers, "CONFIG", "REWRITE"), f.awaitWrites(ctx))
		}
		if err := errors.Join(set("always"), inject(ctx), f.crashed(), f.recover(ctx)); err != nil {
			return err
		}
		return set("everysec")
	}}
}

func (t *trial) tellAll(ctx context.Context, nodes []*ha.Node, command ...any) error {
	return t.await(ctx, fmt.Sprint("all have run ", command), func() error {
		return lab.Each(nodes, func(n *ha.Node) error {
			_, err := ha.Ask(n, patient, command...)
			return err
		})
	})
}
