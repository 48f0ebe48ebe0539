package store

// Sizes of Valkey's own objects, which decide what OBJECT ENCODING replies.
const (
	objectBytes    = 8   // an object's header when its value is embedded
	embeddedMax    = 128 // the most bytes an object with embedded value may have
	deadlineBytes  = 8
	embeddedExtra  = 4 // header and terminator of an embedded value
	embeddedLenMax = 1<<8 - 1
)

// textEncoding returns what OBJECT ENCODING replies for a string that is not a number: Valkey embeds it together with
// its key when both, and a deadline if there is one, fit into two cache lines.
func textEncoding(value, key int, deadline bool) Encoding {
	if value > embeddedLenMax {
		return Raw
	}
	size := objectBytes + key + keyExtra(key) + value + embeddedExtra
	if deadline {
		size += deadlineBytes
	}
	if size <= embeddedMax {
		return Embstr
	}
	return Raw
}

// keyExtra returns Valkey's overhead for an embedded key of the given length: a header whose size depends on the
// length, a terminator, and a byte that holds the header's size.
func keyExtra(key int) int {
	switch {
	case key < 1<<5:
		return 3
	case key < 1<<8:
		return 5
	case key < 1<<16:
		return 7
	default:
		return 11
	}
}
