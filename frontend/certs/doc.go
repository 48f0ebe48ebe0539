// Package certs builds TLS configurations from the tls-* directives and the files that they name, for the listeners and
// the outgoing connections of both the data server and the sentinel.
//
// [Load] rereads all files. When it fails the caller keeps the old configuration, so that a half-finished certificate
// renewal changes nothing. Start reading there.
package certs
