// Package dataserver is the data server's main function, shared by all of its builds.
package dataserver

import (
	"context"
	"os"

	"valkey/cmd/internal/backoff"
	"valkey/cmd/internal/program"
	"valkey/cmd/internal/setup"
	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/internal/version"
	"valkey/server"
)

// Main runs the program and returns its exit code. attach, which adds support for module libraries, is nil in the
// static build.
func Main(attach server.AttachLibraries) int {
	if len(os.Args) > 1 && os.Args[1] == "setup" {
		return setup.Main(os.Args[2:])
	}
	build := version.Commit()
	serve := func(ctx context.Context, c *configs.Config, title *shell.Title, run *backoff.Run) error {
		s, err := server.New(server.Options{
			Config: c, Version: program.Version, Build: build, Title: title, Libraries: attach, NoteMode: run.NoteMode,
		})
		if err != nil {
			return err
		}
		return s.Serve(ctx)
	}
	return program.Program{
		Build: build, InImage: program.BuiltForImage, LoadsLibraries: attach != nil, Serve: serve,
	}.Main()
}
