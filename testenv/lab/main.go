package lab

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

// Main parses the flags, runs a harness until it ends or is interrupted, and returns its exit status. A harness that
// this machine cannot run is skipped loudly.
func Main(name string, run func(context.Context) error) (status int) {
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "%s: unexpected argument %q\n", name, flag.Arg(0))
		return 1
	}
	signal.Ignore(syscall.SIGPIPE) // A closed standard output would leave containers and mounts behind.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	switch err := run(ctx); {
	case errors.Is(err, ErrUnavailable):
		fmt.Fprintf(os.Stdout, "!!! SKIPPED %s, so nothing was checked: %v\n", name, err)
	case err != nil:
		fmt.Fprintf(os.Stderr, "%s: %v\n", name, err)
		return 1
	}
	return 0
}
