// Package admin holds the commands for operators: CONFIG, the command logs, LATENCY, MEMORY, MONITOR, SHUTDOWN and a
// few smaller commands. INFO and DEBUG have packages of their own.
//
// Replies that programs parse match Valkey's byte for byte. Prose for people (DOCTOR, HELP) has our own wording, but
// reports the same figures. Start reading at Commands.
package admin

import "valkey/server/engine"

// Commands lists the commands of this package.
var Commands = []engine.Command{
	CommandLog, Config, HotKeys, Latency, LolWut, Memory, Module, Monitor, Shutdown, SlowLog, Time,
}
