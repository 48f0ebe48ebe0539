// Package core holds a data server's rules of strict mode, without sockets, files or a clock. [Server] explains the
// protocol, and package strict defines the terms. A set is always an in-sync set. Times are readings of a clock that
// never goes back and that runs while the machine is suspended.
package core
