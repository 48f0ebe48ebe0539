package sockets_test

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// TestWaitAfterAnEventEndsEarly checks that a wait soon after an event is cut short, so that the goroutine can yield to
// the Go scheduler. Otherwise the test would hang until the 24-hour timeout.
func TestWaitAfterAnEventEndsEarly(t *testing.T) {
	epfd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(epfd)
	ready, err := unix.Eventfd(1, unix.EFD_CLOEXEC)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(ready)
	once := unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLONESHOT}
	if err := unix.EpollCtl(epfd, unix.EPOLL_CTL_ADD, ready, &once); err != nil {
		t.Fatal(err)
	}

	var w sockets.Waiter
	events := make([]unix.EpollEvent, 1)
	for _, want := range []int{1, 0} {
		if n := w.Wait(epfd, events, 24*time.Hour); n != want {
			t.Fatalf("%d events, want %d", n, want)
		}
	}
}
