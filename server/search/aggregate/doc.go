// Package aggregate is the pipeline of FT.AGGREGATE: its clauses, the expressions in them, and their execution.
//
// Clauses are parsed first and compiled afterwards, since PARAMS and LOAD may come after the stages that use them.
// Compiling assigns a column to every name, so a row is a slice of values. Rows then stream through the stages; only
// SORTBY and GROUPBY buffer any. A Pipeline does not change once it is compiled.
package aggregate
