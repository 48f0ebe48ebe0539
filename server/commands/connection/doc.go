// Package connection holds the connection commands that only a data server has: SELECT and RESET. The connection
// commands that the server shares with the sentinel are in frontend/session/clients.
//
// Start reading at Commands.
package connection
