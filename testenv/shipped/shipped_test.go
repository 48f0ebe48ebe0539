package shipped

import (
	"strings"
	"testing"
	"time"
)

func TestCurrent(t *testing.T) {
	f, err := Current()
	if err != nil {
		t.Fatal(err)
	}
	for line, text := range map[string]string{
		"aof-keep-replaced-seconds 3600":                f.Server,
		"sentinel close-when-isolated yes":              f.Sentinel,
		"min-sync-replicas 1":                           f.ExactlyOnce,
		"sentinel down-after-milliseconds two 5000":     f.Timeouts("two"),
		"sentinel recover-within-milliseconds two 1500": f.Recovery("two"),
		"--keep-sessions":                               strings.Join(f.FrontOptions, "\n"),
	} {
		if !strings.Contains("\n"+text+"\n", "\n"+line+"\n") {
			t.Errorf("the line %q is missing", line)
		}
	}
	for _, directive := range []string{"dir", "port", "sentinel monitor", "sentinel parallel-syncs"} {
		if strings.Contains(f.Server+f.Sentinel, "\n"+directive+" ") {
			t.Errorf("%s is not left to the harness", directive)
		}
	}
	if f.RecoveryTime != 1500*time.Millisecond {
		t.Errorf("the recovery time is %v", f.RecoveryTime)
	}
	if f.Wait != 20*time.Second {
		t.Errorf("the wait is %v", f.Wait)
	}
}

func TestReadNamesAMissingFile(t *testing.T) {
	if _, err := Read(t.TempDir()); err == nil || !strings.Contains(err.Error(), packageScript) {
		t.Errorf("got %v", err)
	}
}
