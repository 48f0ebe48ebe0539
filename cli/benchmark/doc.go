// Package benchmark is valkey-benchmark. It sends the same commands repeatedly over many connections, and reports the
// server's throughput and latency. Its output uses Valkey's formats, since scripts parse them.
//
//   - Main reads the command line (settings.go) and runs one test after the other (tests.go).
//   - A request is encoded once; its placeholders are then overwritten in place for each send (request.go).
//   - A run has one or more event loops (loop.go), each with its own connections and epoll instance. The loops allocate
//     nothing and keep no reply, so that the result measures the server rather than the benchmark.
//   - The measurements become a report (report.go).
package benchmark
