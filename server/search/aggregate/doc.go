// Package aggregate is the pipeline of FT.AGGREGATE: its clauses, the expressions in them, and their execution.
//
// Clauses are read first and compiled afterwards, since PARAMS and LOAD may stand behind the stages that use them.
// Compiling gives every name a column, so a row is a slice of values. Rows then stream through the stages; only SORTBY
// and GROUPBY hold any back. A Pipeline does not change once it is compiled.
package aggregate
