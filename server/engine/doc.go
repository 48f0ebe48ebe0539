// Package engine executes one command at a time against the data, in order.
//
// Everything in it runs under one lock, the engine lock (Engine.Lock), which an event loop takes once for a batch of
// commands. The engine has no other lock, no goroutine, no socket and no clock: the time comes in with Begin and
// through Options.Monotonic, and replies go out into session.Client.W.
//
// A command is a declaration with a handler (Command). The handler gets a *Call, reads through Call.Read and changes
// data through a Write. The packages below this one are the engine's parts, listed in Parts. Cluster mode, strict mode
// and modules attach from outside, as checks, observers and steppers.
//
// Start reading at dispatch.go, then checks.go and call.go. DESIGN.md has the rules.
package engine
