// Package server is the data server's shell. It connects the event loops, the engine, the store and the configuration,
// and owns what those must not depend on: the process, its log, its signals and its files.
//
// One lock, the engine lock, is shared by all loops. A loop reads and parses without it, takes it once to execute
// everything that it has read (a round), releases it, and writes the replies. The first loop also runs the periodic
// tick (engine.Cron). Start reading at Server.Serve, then handler.Run.
package server
