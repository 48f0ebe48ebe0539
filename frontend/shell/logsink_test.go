package shell

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestPanicReachesTheLog checks that a panic in any goroutine is written to the current log file, also after logfile
// has changed.
func TestPanicReachesTheLog(t *testing.T) {
	if name := os.Getenv("PANIC_LOG"); name != "" {
		var l logSink
		for _, n := range []string{name + ".before", name} {
			if err := l.reopen(n); err != nil {
				t.Fatal(err)
			}
		}
		ended := make(chan bool)
		go func() { panic("in the background") }()
		<-ended
	}
	name := filepath.Join(t.TempDir(), "log")
	cmd := exec.Command(os.Args[0], "-test.run=^TestPanicReachesTheLog$")
	cmd.Env = append(os.Environ(), "PANIC_LOG="+name)
	if out, err := cmd.CombinedOutput(); err == nil {
		t.Fatalf("it did not end: %s", out)
	}
	text, err := os.ReadFile(name)
	if err != nil || !strings.Contains(string(text), "panic: in the background") {
		t.Errorf("the log says %q, %v", text, err)
	}
	if old, _ := os.ReadFile(name + ".before"); len(old) > 0 {
		t.Errorf("the log before says %q", old)
	}
}

// TestLogIsRotated checks that lines go to the log's path after the file has been moved away, whether or not a new file
// was created there.
func TestLogIsRotated(t *testing.T) {
	name := filepath.Join(t.TempDir(), "log")
	var l logSink
	if err := l.reopen(name); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.reopen("") }() // closes the file
	for _, line := range []string{"first", "no file", "new file"} {
		if line == "new file" {
			if err := os.WriteFile(name, nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := l.Write([]byte(line)); err != nil {
			t.Fatal(err)
		}
		if text, err := os.ReadFile(name); string(text) != line {
			t.Fatalf("the log says %q, not %q: %v", text, line, err)
		}
		if err := os.Rename(name, name+".1"); err != nil {
			t.Fatal(err)
		}
	}
}
