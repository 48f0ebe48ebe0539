// Package runbooks tests the recipes of the operator's pages in docs, by running their commands in a shell.
//
// Each recipe gets a site of its own for each topology: an asynchronous fleet, a strict one, and a strict cluster whose
// second shard got its slots by rebalance. Settings, TLS and users come from the pages too, and the strict sites
// include configs/exactly-once as the pages do, with its recovery time. A machine is a host of package lab with a root
// folder of its own, so the pages' addresses and paths work as they are written. The programs in testdata/standins take
// the place of ssh, systemctl and the like. After the recipe, go-redis compares every key with the test's model and
// writes, then every primary is killed, and it does so again.
//
// contents_test.go says which test covers which section, and is the only file to change when a recipe moves.
// `make test` compares it with the pages, and `make runbooks` runs the recipes.
package runbooks
