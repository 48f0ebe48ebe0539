// Package enginetest runs commands on an engine without a network, in virtual time. It serves test scripts that say
// what commands reply, which effects they propagate to the AOF and the replicas, and which events they publish.
//
// The test of a command package feeds the steps of testdata scripts to a Server:
//
//	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
//		s := enginetest.New(t, strings.Commands, keys.Commands)
//		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
//			return s.Step(d.Cmd, d.Input)
//		})
//	})
//
// The steps are
//
//	run           each line of the input is a command of the client c1, or of another one: `c2: GET k`
//	effects       like run, and also shows, after >, what the command propagated to the AOF and the replicas
//	events        like run, and also shows, after !, the keyspace events of every class with their database
//	all           both effects and events
//	advance       advances the clock by the input (1500ms), and runs the timeouts and a tick
//	config        sets directives, one a line: `maxmemory-policy allkeys-lfu`
//	hold          stops the background cycle that removes expired keys
//	stats         counts hits, misses, expired and evicted keys, and changes, since the last such step
//
// Arguments are quoted as in redis-cli. A reply is printed on one line; a push or a delayed reply is printed as
// `c2 <- reply`. A snapshot is in progress throughout every script. It must emit the data as of its start, whatever
// the commands do, and must not affect them. Start reading at Server.Step.
package enginetest
