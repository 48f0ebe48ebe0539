package server

import (
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"valkey/testenv"
)

func TestADiskHangsUntilItAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p diskProbe
		answers := make(chan error)
		try := func() error { return <-answers }
		for _, err := range []syscall.Errno{syscall.ENOSPC, syscall.EROFS, syscall.EOPNOTSUPP} {
			p.begin(1, try)
			p.begin(hangsAfterMs, try)
			if p.hangs(hangsAfterMs) || !p.hangs(hangsAfterMs+1) {
				t.Error("the time does not count from the first probe")
			}
			answers <- err
			synctest.Wait()
			hangs, full, readOnly := p.hangs(2*hangsAfterMs), p.full.Load(), p.readOnly.Load()
			if hangs || full != (err == syscall.ENOSPC) || readOnly != (err == syscall.EROFS) {
				t.Errorf("after %v, the disk hangs: %t, is full: %t, is read-only: %t", err, hangs, full, readOnly)
			}
		}
	})
}

func TestANamedPipeIsNotAHangingDisk(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "valkey.conf")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	var p diskProbe
	p.begin(1, func() error { return tryDisks(pipe, "") })
	testenv.Eventually(t, time.Minute, "the probe ends", func() bool { return !p.hangs(2 * hangsAfterMs) })
}
