// Package testenv is the harness for real processes, shared by the tests, the crossings, the benchmarks and `make up`.
// It builds this repository's server once, starts it on a reserved port in a separate folder, waits until it answers,
// and talks to it with a client that speaks RESP2 and RESP3 and validates every reply. It also finds a real Valkey to
// compare with, and skips the test with a prominent message when there is none.
//
// A package that uses it has
//
//	func TestMain(m *testing.M) { os.Exit(testenv.Main(m)) }
//
// and starts servers with [Start], and other programs with [Spawn]. Everything ends with the test that started it. A
// panic or a data race in a process fails that test, and a failed test keeps all logs. Nothing here sleeps:
// [Eventually] polls, and its limit only bounds a hang. A Client or Server must be used by only one goroutine.
//
// process.go starts processes, logs.go checks their output for crashes, poll.go waits, topology.go forms clusters, and
// wallclock.go steps a process's clock. Package ha forms fleets. Start reading at server.go.
package testenv
