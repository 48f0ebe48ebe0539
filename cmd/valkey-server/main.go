//go:build !image

package main

import "os"

func main() { os.Exit(dataServer(false)) }
