// Package mux multiplexes many byte streams over one connection, called a link (docs/adr/0023-shared-links.md). It is
// pure, and both ends use it: a front port, which opens the streams, and a server.
//
// A frame is a Kind, a stream ID and a value; the two numbers are 32-bit big-endian. The kinds that have a body
// are followed by as many bytes as the value says. Stream IDs only increase, so a frame with an unknown ID is for a
// stream that the receiver has closed, and is dropped.
//
// Each end may send InitialWindow bytes on a new stream, and more only when the receiver grants credit. A receiver must
// therefore always be able to buffer whatever arrives on the link.
//
// # Migration
//
// A stream can continue on another link to the same event loop of the server, with no byte lost or repeated. For that,
// each end keeps the data that it has sent until a KindAck covers it.
//
//	front port                             server
//	Recall the old link, Migrate    ──▶    Recall the old link
//	                                ◀──    Adopt
//	AskToResume, Resume             ──▶    Resume
//
// The server's answer has no data with it, so it passes where only small packets do. Until it has come, the stream may
// be on either link, and the front port must keep both open.
//
// # Outages
//
// TCP delivers what it was given, however late, and a socket cannot take bytes back without a reset. So after an outage
// a request may arrive whose client has long given up, with the KindClose for it somewhere behind. The server therefore
// holds the input of a link that is cut off, and sends a challenge when it hears the link again. The front port closes
// the streams whose clients gave up, and then answers. The server drops what it holds for those, and runs the rest.
package mux
