// Package shell is the process-level code that both servers have around their session.Front: the log, the process
// title, the ACL file, CPU and memory limits, certificates, and the glue between event loops and clients. Each is a
// separate type or function, and a server's own shell combines them.
//
// Everything runs under the Front's lock, except Log, which any goroutine may use, and whatever is documented
// otherwise.
package shell
