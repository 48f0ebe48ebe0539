// Command valkey-server is the data server, or a sentinel if its name or an argument says so.
package main

import (
	"context"
	"os"

	"valkey/cmd/internal/program"
	"valkey/cmd/internal/setup"
	"valkey/cmd/internal/stamp"
	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/server"
)

// version is the program's own, stamped by the Makefile.
var version string

// dataServer runs the program and gives its exit code.
func dataServer(inImage bool) int {
	if len(os.Args) > 1 && os.Args[1] == "setup" {
		return setup.Main(os.Args[2:])
	}
	return program.Program{
		Name: "valkey-server", Build: stamp.Version(version), InImage: inImage,
		Serve: serve,
	}.Main()
}

func serve(ctx context.Context, c *configs.Config, title *shell.Title) error {
	s, err := server.New(server.Options{
		Config: c, Version: program.Version, Build: stamp.Version(version), Title: title,
	})
	if err != nil {
		return err
	}
	return s.Serve(ctx)
}
