package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"valkey/testenv"
	"valkey/testenv/shipped"
)

// quotedLine matches the quotation in a program's complaint about its configuration.
var quotedLine = regexp.MustCompile(`>>> '(.+)'`)

// RefusedLines returns the shipped lines that keep the server or the sentinel in an absolute folder from starting, so
// that stock or an older release can run with the rest. It tries the programs on a network of their own.
func RefusedLines(ctx context.Context, folder string, files shipped.Files) (refused []string, err error) {
	dir, err := os.MkdirTemp("", "refused")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	bridge, err := OpenBridge(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, bridge.Close()) }()
	h, err := bridge.AddHost("probe")
	if err != nil {
		return nil, err
	}
	const name = "mymaster"
	watch := "sentinel monitor " + name + " 127.0.0.1 6379 2\n" + files.Timeouts(name) + files.Recovery(name)
	byServer, err1 := h.refusedBy(ctx, filepath.Join(folder, "valkey-server"), files.Server)
	bySentinel, err2 := h.refusedBy(ctx, filepath.Join(folder, "valkey-sentinel"), files.Sentinel+watch)
	return append(byServer, bySentinel...), errors.Join(err1, err2)
}

func (h *Host) refusedBy(ctx context.Context, program, config string) (refused []string, err error) {
	for {
		log, err := h.tryConfig(ctx, program, WithoutLines(config, refused))
		if err == nil {
			return refused, nil
		}
		quoted := quotedLine.FindStringSubmatch(log)
		if quoted == nil || slices.Contains(refused, quoted[1]) {
			return nil, fmt.Errorf("%s does not start: %w", program, err)
		}
		refused = append(refused, quoted[1])
	}
}

// WithoutLines returns a configuration without these lines.
func WithoutLines(config string, lines []string) string {
	isListed := func(line string) bool { return slices.Contains(lines, line) }
	return strings.Join(slices.DeleteFunc(strings.Split(config, "\n"), isListed), "\n")
}

// tryConfig returns an error unless the program starts and answers.
func (h *Host) tryConfig(ctx context.Context, program, config string) (log string, err error) {
	const port = "7000"
	file := h.Path("probe.conf")
	s := h.NewService("probe", program, file)
	s.Dir = h.Dir
	err = errors.Join(os.RemoveAll(s.LogFile), os.WriteFile(file, []byte(config+"port "+port+"\n"), 0o644), s.Start())
	defer s.Kill()
	if err == nil {
		err = s.AwaitReady(ctx, func() error {
			c, err := h.Dialer().Connect("127.0.0.1:"+port, testenv.Patience)
			if err != nil {
				return err
			}
			defer c.Close()
			_, err = c.Call("PING")
			return err
		})
	}
	return s.Log(), err
}
