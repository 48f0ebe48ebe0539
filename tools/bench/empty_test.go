package main

import (
	"testing"

	"golang.org/x/sys/unix"

	"valkey/testenv"
)

func TestEmptyServerTakesAReservedPort(t *testing.T) {
	fd, err := listenOn(testenv.Port(t))
	if err != nil {
		t.Fatal(err)
	}
	if err := unix.Close(fd); err != nil {
		t.Fatal(err)
	}
}
