// Package report builds the text of INFO, as sections of fields. It has the sections that every server shows (Server,
// Clients, Statistics, CPU), which are computed from a Reading. A server adds further sections, based on its own
// reading type.
//
// Start reading at Write.
package report
