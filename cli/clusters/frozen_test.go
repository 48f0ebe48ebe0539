package clusters_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/cli/client"
	"valkey/cli/clusters"
	"valkey/testenv"
)

// TestFrozenPrimary uses a primary that accepts connections but never answers, before the cluster marks it as failed.
func TestFrozenPrimary(t *testing.T) {
	t.Parallel()
	c := testenv.StartCluster(t, 2, slices.Repeat([]testenv.Program{testenv.Ours}, 4))
	frozen, replica := c[0], c[2]
	frozen.Client(t).Pipeline([]any{"SET", "{06S}key", 1}, []any{"WAIT", 1, 0})
	if err := syscall.Kill(frozen.PID(), syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	defer frozen.Kill()
	var out strings.Builder
	shell := clusters.Shell{Out: &out, Errs: &out, In: strings.NewReader("yes\n"), Target: client.Local()}
	shell.Target.Timeout = 2 * time.Second
	shell.Save = func(_ client.Target, file string, _ bool) error { return os.WriteFile(file, nil, 0o600) }

	err := clusters.Run([]string{"backup", c[1].Addr, t.TempDir()}, clusters.Defaults(), shell)
	for _, want := range []string{frozen.Addr + " does not answer within 2s", replica.Addr + " stands in"} {
		if err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("backup ends with %v, and should say %q:\n%s", err, want, &out)
		}
	}
	err = clusters.Run([]string{"fix", c[1].Addr}, clusters.Defaults(), shell)
	if err == nil || !strings.Contains(err.Error(), frozen.Addr+" cannot be reached and has 8192 slots") {
		t.Errorf("fix ends with %v", err)
	}
}

func TestBrokenTransferKeepsTheEarlierDump(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	words := []string{"backup", startPrimaries(t, 1)[0].Addr, folder}
	for _, failure := range []error{nil, os.ErrDeadlineExceeded} {
		var out strings.Builder
		save := func(_ client.Target, file string, _ bool) error {
			if failure != nil {
				return errors.Join(failure, os.WriteFile(file, []byte("cut"), 0o600))
			}
			return os.WriteFile(file, []byte("whole"), 0o600)
		}
		shell := clusters.Shell{Out: &out, Errs: &out, Target: client.Local(), Save: save}
		if err := clusters.Run(words, clusters.Defaults(), shell); !errors.Is(err, failure) {
			t.Fatalf("%v\n%s", err, &out)
		}
	}
	files, _ := filepath.Glob(filepath.Join(folder, "valkey-node-*"))
	if len(files) != 1 {
		t.Fatalf("the dumps are %v", files)
	}
	if text, err := os.ReadFile(files[0]); string(text) != "whole" {
		t.Errorf("the dump is %q, %v", text, err)
	}
}
