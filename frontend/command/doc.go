// Package command declares a command's metadata, separately from its handler: its name, arity, flags, ACL categories,
// key positions, argument grammar and documentation. Each command family lists its commands as Command values, a Spec
// beside a handler. NewTable combines them into one Table, checks every declaration and derives what it can
// (categories, the legacy key range, the movablekeys flag), so that nothing is stated twice. The replies of COMMAND and
// its subcommands are generated from the same table.
//
// The package is generic over the handler's type H, because the data server and Sentinel have different handler
// signatures.
//
// Promises: a Table changes only under its owner's lock, when a module library is loaded or unloaded; Table.Shared
// serves callers without that lock. Lookup and AppendKeys (into a slice with enough capacity) do not allocate. A wrong
// declaration panics in NewTable, at startup; no client input causes a panic.
//
// Start reading at Spec (spec.go), then Table (table.go); the small languages for keys and arguments are in keyspec.go
// and arg.go.
package command
