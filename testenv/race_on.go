//go:build race

package testenv

// raceEnabled is true if the tests run under the race detector. The server is then built with -race too.
const raceEnabled = true
