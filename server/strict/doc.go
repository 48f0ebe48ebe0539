// Package strict runs strict mode in a data server: it gives the rules of package core the clock, the stream and the
// sentinels' orders, and tells the engine's barrier what follows from them. DESIGN.md has the reasons.
package strict
