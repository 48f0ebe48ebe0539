// Package mux carries many byte streams over one connection, a link (docs/adr/0023-shared-links.md). It is pure, and
// both ends use it: a front port, which opens the streams, and a server.
//
// A frame is a Kind, the number of a stream, and a value; the two numbers are big-endian and have 32 bits. KindOpen,
// KindData and KindNote are followed by as many bytes as the value says. Each new stream has a higher number than all
// before it, so a frame for an unknown number is for a stream that its receiver has closed, and is dropped.
//
// Each end may send InitialWindow bytes on a new stream, and further ones only for credit. An end must therefore always
// be able to take what a link brings.
package mux
