package query

import "valkey/server/search/schema"

const (
	errOrTerm         = schema.Error("Missing OR term")
	errNoOffsets      = schema.Error("Index does not support offsets")
	errTooDeep        = schema.Error("Query string is too complex")
	errNoText         = schema.Error("Index does not have any text field")
	errFuzzy          = schema.Error("Invalid fuzzy '%' markers")
	errWildcard       = schema.Error("Invalid wildcard '*' markers")
	errEmpty          = schema.Error("Invalid query string syntax")
	errOpenAll        = schema.Error("Missing `)`")
	errOpenTags       = schema.Error("Missing closing TAG bracket, '}'")
	errFieldSuffix    = schema.Error("Field does not support suffix search")
	errNoSuffix       = schema.Error("No fields support suffix search")
	errEscape         = schema.Error("Invalid escape sequence: backslash at end of input")
	errNoClause       = schema.Error("Vector query clause is missing")
	errOpenAttributes = schema.Error("Attributes are written =>{$name: value; ...}")
	errNoTag          = schema.Error(`A tag is missing between the braces; the empty one is written ""`)
	errCircle         = schema.Error("Invalid GeoFilter: expected a longitude, a latitude, a radius and m, km, mi or ft")
	errVectorRange    = schema.Error("A vector field is asked for with [VECTOR_RANGE radius $vector], or in =>[KNN ...]")
	errNegativeRadius = schema.Error("The radius of VECTOR_RANGE must not be negative")
	errNotFinite      = schema.Error("query vector has an element that is NaN or infinite.")
)

func errTooLong(most int) error {
	return schema.Errorf("Query string is too long, max length is %d bytes.", most)
}

func errFilter(filter string, why error) error {
	return schema.Errorf("Invalid filter expression: `%s`. %v", filter, why)
}

// errSyntaxAt is the counterpart of errFilter, with the wording that RediSearch's clients look for.
func errSyntaxAt(offset int, why error) error {
	return schema.Errorf("Syntax error at offset %d: %v", offset, why)
}

func errNoOperand(alias string) error { return schema.Errorf("Nothing follows `@%s:`", alias) }

func errUnknownField(alias string) error { return schema.Errorf("Unknown field `%s`", alias) }

func errScorer(name string) error { return schema.Errorf("No such scorer `%s`", name) }

func errLanguage(name string) error { return schema.Errorf("No such language `%s`", name) }

func errNeedsOption(alias, option string) error {
	return schema.Errorf("Use `%s` in field creation to run this query on `%s`", option, alias)
}

func errAttribute(name string) error {
	return schema.Errorf("Invalid attribute `%s` for this part of a query", name)
}

func errAttributeValue(name string, why error) error {
	return schema.Errorf("Invalid value for `%s`: %v", name, why)
}

func errDistanceTwice(name string) error {
	return schema.Errorf("Property `%s` specified more than once", name)
}

func errTooManyYields(most int) error {
	return schema.Errorf("A query can yield at most %d distances", most)
}

func errTagOperator(tag string) error {
	return schema.Errorf("Tag string `%s` begins with an operator that tags do not have: escape it", tag)
}

func errInnerStar(tag string) error {
	return schema.Errorf("Tag string `%s` has a * inside: escape it, or write w'%[1]s'", tag)
}

func errNoParam(name string) error {
	return schema.Errorf("Parameter %s not found.", name)
}

// ErrUnusedParam returns the error for a parameter that the query does not use, which is most likely a misspelling.
func ErrUnusedParam(name string) error {
	return schema.Errorf("Parameter `%s` not used.", name)
}

func errCharacter(position int, c string) error {
	return schema.Errorf("Unexpected character at position %d: `%s`", position, c)
}

func errNoColon(unexpected error) error {
	return schema.Errorf("%v, expecting `:`", unexpected)
}

func errOpenGroup(got string, position int) error {
	return schema.Errorf("Expected ')' after expression got '%s'. Position: %d", got, position)
}

func errEmptyGroup(position int) error {
	return schema.Errorf("Empty brackets detected at Position: %d", position)
}

func errFieldType(alias, wanted string) error {
	return schema.Errorf("`%s` is not indexed as a %s field", alias, wanted)
}

func errBetweenBounds(position int) error {
	return schema.Errorf("Expected space or `,` between start and end values of a numeric field. Position: %d", position)
}

func errOpenRange(got string, position int) error {
	return schema.Errorf("Expected ']' got '%s'. Position: %d", got, position)
}

func errEmptyRange(position int) error {
	return schema.Errorf("Start and end values of a numeric field indicate an empty range. Position: %d", position)
}

func errNumber(word string) error {
	return schema.Errorf("Invalid number: %s", word)
}

func errStars(tag string) error {
	return schema.Errorf("Tag string `%s` ends with multiple *.", tag)
}

func errShortPrefix(tag string) error {
	return schema.Errorf("Tag string `%s` is too short for prefix wildcard.", tag)
}

func errClause(clause string, why error) error {
	return schema.Errorf("Error parsing vector similarity parameters: `%s`. %v", clause, why)
}

func errClauseValue(why error) error {
	return schema.Errorf("Error parsing vector similarity parameters: %v", why)
}

func errNoVector(alias string) error {
	return schema.Errorf("Index field `%s` is not a Vector index ", alias)
}

func errClauseEnd(got string) error {
	return schema.Errorf("Expecting ']' got '%s'", got)
}

func errClauseStart(got string) error {
	return schema.Errorf("Expecting '[' got '%s'", got)
}

func errNoKNN(got string) error {
	return schema.Errorf("`%s`. Expecting `KNN`", got)
}

func errVectorName(got string) error {
	return schema.Errorf("Unexpected argument `%s`. Expecting a vector field name, starting with '@'", got)
}

func errArgument(word string) error {
	return schema.Errorf("Unexpected argument `%s`", word)
}

func errNoValue(option string) error {
	return schema.Errorf("%s argument is missing", option)
}

func errBlobSize(got, want int) error {
	return schema.Errorf("query vector blob size (%d) does not match index's expected size (%d).", got, want)
}

// ErrNoField returns the error for a field alias that the schema does not have.
func ErrNoField(alias string) error { return schema.Errorf("Index field `%s` does not exist", alias) }

// errsShortClause holds the errors for a KNN clause with too few words, indexed by the number of words.
var errsShortClause = [...]schema.Error{
	"Missing parameters", "KNN argument is missing", "Vector field argument is missing",
	"Blob attribute argument is missing",
}
