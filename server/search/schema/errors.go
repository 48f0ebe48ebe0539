package schema

import "fmt"

// Error is an error to send to a client. Most use the wording of valkey-search, which has no error code such as ERR in
// front.
type Error string

// Error returns the text.
func (e Error) Error() string { return string(e) }

// Errorf formats an Error.
func Errorf(format string, args ...any) error { return Error(fmt.Sprintf(format, args...)) }

// ErrMissingArgument means that a command ends too early.
const ErrMissingArgument = Error("Missing argument")

// ValueError prefixes err, an error in the value of an option, with the option's name. It returns nil if err is nil.
func ValueError(option string, err error) error {
	if err == nil {
		return nil
	}
	return Errorf("Error parsing value for the parameter `%s` - %v", option, err)
}

// badArguments is like ValueError, for the options whose errors valkey-search words differently.
func badArguments(option string, err error) error {
	if err == nil {
		return nil
	}
	return Errorf("Bad arguments for %s: %v", option, err)
}

// InRange returns an error that includes explanation if n is below least or above most.
func InRange(n, least, most int, explanation string) error {
	switch {
	case n < least:
		return Errorf("Invalid range: Value below minimum; %s", explanation)
	case n > most:
		return Errorf("Invalid range: Value above maximum; %s", explanation)
	}
	return nil
}

// Positive is like InRange, for a parameter whose range is from 1 to most.
func Positive(name string, n, most int) error {
	if n >= 1 && n <= most {
		return nil
	}
	const explanation = "%s must be a positive integer greater than 0 and cannot exceed %d."
	return InRange(n, 1, most, fmt.Sprintf(explanation, name, most))
}

const (
	errStemSize  = Error("MINSTEMSIZE must be positive")
	errStopWords = Error("Missing argument for STOPWORDS. The count does not match the number of arguments provided for " +
		"STOPWORDS")
	errPunctuation    = Error("PUNCTUATION string cannot be empty")
	errNoTaggedPrefix = Error("PREFIX parameter is required for hash-tagged indexes")
	errOtherTag       = Error("All PREFIX arguments must contain the same hash tag as the index")
	errTaggedPrefix   = Error("PREFIX argument(s) must not contain a hash tag")
	errNoField        = Error("Index schema must have at least one attribute")
	errNoDimensions   = Error("Missing dimensions parameter.")
	errNoType         = Error("Missing vector TYPE parameter.")
	errNoMetric       = Error("Missing DISTANCE_METRIC parameter.")
)

func errUnknown(word string) error {
	return Errorf("Unknown argument `%s`", word)
}

func errBounds(word string) error {
	return Errorf("`%s` is outside acceptable bounds", word)
}

func errNumber(word string) error {
	return Errorf("`%s` is not a valid numeric value", word)
}

func errUnsupported(option string) error {
	return Errorf("The parameter `%s` is not supported", option)
}

func errNoSchema(word string) error {
	return Errorf("Unexpected parameter `%s`, expecting `SCHEMA`", word)
}

func errField(identifier string, why error) error {
	return Errorf("Invalid field type for field `%s`: %v", identifier, why)
}

func errDuplicate(identifier string) error {
	return Errorf("Duplicate field in schema - %s", identifier)
}

func errAliasTaken(alias string) error {
	return Errorf("Index field `%s` already exists", alias)
}

func errAlias(alias string, c byte) error {
	return Errorf("Attribute alias `%s` contains invalid character `%c`", alias, c)
}

func errSeparator(word string) error {
	return Errorf("The separator must be a single character, but got `%s`", word)
}

func errVectorCount(count, algorithm string, got int) error {
	return Errorf("Expected %s parameters for %s but got %d parameters.", count, algorithm, got)
}

func errUnexpected(word string) error {
	return Errorf("Unexpected argument `%s`", word)
}
