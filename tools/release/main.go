// Command release makes a release of the repository in the working folder; `make release VERSION=x.y.z` runs it.
//
//	release VERSION               freezes HEAD, dates the changelog, sets the version, commits, and builds the packages
//	release -from COMMIT VERSION  only freezes an earlier release, from the programs of its commit
//
// To freeze is to record what later releases must stay compatible with: the golden bytes of the sentinels' formats, the
// programs' public surface, and sample data folders and quorum folders. Releases are identified by
// internal/version/VERSION and by those files, never by tags.
package main

import (
	"flag"
	"fmt"
	"os"
	"time"
)

func main() {
	from := flag.String("from", "", "freeze the earlier release that this commit was")
	flag.Parse()
	r := releaser{root: ".", run: runCommand, out: os.Stdout, today: time.Now().UTC()}
	var err error
	switch {
	case flag.NArg() != 1 || flag.Arg(0) == "":
		err = errNoVersion
	case *from != "":
		err = r.freezeEarlier(flag.Arg(0), *from)
	default:
		err = r.release(flag.Arg(0))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}
