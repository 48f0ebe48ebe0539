// Package json keeps JSON documents in the arena.
//
// A Parser turns text into a Value, an Editor stores and changes values, and Of reads what is stored. Package path
// finds values within a document. DESIGN.md explains the layout; in the source, start with packed.go and tree.go.
package json
