//go:build !image

// Command valkey-server is the data server, or a sentinel if its name or an argument says so.
package main

import "os"

func main() { os.Exit(dataServer(false)) }
