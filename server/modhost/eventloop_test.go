//go:build cgo

package modhost_test

import (
	"fmt"
	"syscall"
	"testing"
)

func TestWatchedFiles(t *testing.T) {
	s := start(t, "pipes")
	c := s.Client(t)
	converse(t, c, fmt.Sprintf("MISUSE => [%d %[1]d %d %[2]d %d %d]",
		syscall.ERANGE, syscall.EINVAL, syscall.EPERM, syscall.EBADF))
	for round := 1; round <= 2; round++ { // The second round reuses the same descriptors.
		converse(t, c, "PUMP 1000000 => 0")
		awaitReply(t, c, "GET closed", fmt.Sprint(round))
		converse(t, c, fmt.Sprintf("GET received => %d000000", round))
	}
	if code := s.Stop(t); code != 0 {
		t.Errorf("the server has ended with %d:\n%s", code, s.LogTail())
	}
}

func TestOneShotsOfAThreadAreReplicated(t *testing.T) {
	primary, replica := startPair(t, "pipes")
	converse(t, primary, "SHOOT => 0")
	awaitReply(t, replica, "GET shots", "100")
}
