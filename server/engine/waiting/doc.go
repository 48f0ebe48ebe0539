// Package waiting keeps the clients whose command cannot be answered yet:
//
//   - blocked clients wait for keys (keys.go), for replicas, or until a deadline (table.go);
//   - postponed clients were held back by admission (postponed.go), for example by a pause (pauses.go) or a locked key
//     (keylocks.go);
//   - deferred clients wait for the long part of their own command (tasks.go).
//
// The package runs no command. A method that ends a wait by running the command takes the function that does so. The
// engine lock guards everything.
package waiting
