// Package web is the read-only HTTP interface of both programs: listeners, access, limits, a stream of events, and
// metrics made from the text of INFO. A program adds its routes and calls Serve.
//
// Nothing here runs on an event loop. A handler reaches the program's state through Read alone, so that at most one
// request waits for the program's lock, and none waits long.
//
// Start reading at Server, then access.go for who gets what.
package web
