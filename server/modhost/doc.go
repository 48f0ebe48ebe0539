// Package modhost loads modules that were written for Valkey's module API, and gives them that API. It needs
// cgo, so only valkey-server-modules has it. DESIGN.md says how it works, and how to add a function.
package modhost

//go:generate go run ./gen
