package lua

import (
	"bytes"
	"math"
	"strconv"
	"strings"
)

// directive is one conversion specification of string.format: % with its flags, width, precision and verb.
type directive struct {
	minus, plus, space, alt, zero bool

	width, precision int // precision is -1 when there is none
	verb             byte
}

// directiveBytesMax is the most bytes that a directive writes, except for a long string argument.
const directiveBytesMax = 512

// formatString is string.format.
func formatString(s *State) int {
	format := s.ArgString(1)
	b := s.Scratch()
	arg := 1
	for {
		i := strings.IndexByte(format, '%')
		if i < 0 {
			break
		}
		b = append(s.space(b, i+directiveBytesMax), format[:i]...)
		if format = format[i+1:]; byteAt(format, 0) == '%' {
			b = append(b, '%')
			format = format[1:]
			continue
		}
		arg++
		if arg > s.Args() {
			s.ArgError(arg, "no value")
		}
		d, n := s.scanDirective(format)
		format = format[n:]
		b = s.appendArg(b, &d, arg)
	}
	s.Push(s.Finish(append(s.space(b, len(format)), format...)))
	return 1
}

// scanDirective parses the directive in t, which starts after the %, and returns its length. Width and precision may
// have two digits each.
func (s *State) scanDirective(t string) (d directive, n int) {
	for ; ; n++ {
		switch byteAt(t, n) {
		case '-':
			d.minus = true
			continue
		case '+':
			d.plus = true
			continue
		case ' ':
			d.space = true
			continue
		case '#':
			d.alt = true
			continue
		case '0':
			d.zero = true
			continue
		}
		break
	}
	if n > len("-+ #0") {
		s.Errorf("invalid format (repeated flags)")
	}
	number := func() (v int) {
		for end := n + 2; n < end && isDigit(byteAt(t, n)); n++ {
			v = v*10 + int(t[n]-'0')
		}
		return v
	}
	d.width, d.precision = number(), -1
	if byteAt(t, n) == '.' {
		n++
		d.precision = number()
	}
	if isDigit(byteAt(t, n)) {
		s.Errorf("invalid format (width or precision too long)")
	}
	d.verb = byteAt(t, n)
	return d, min(n+1, len(t))
}

// appendArg appends argument number arg, formatted as d says.
func (s *State) appendArg(b []byte, d *directive, arg int) []byte {
	switch d.verb {
	case 'd', 'i':
		i := s.ArgInteger(arg)
		u := uint64(i)
		if i < 0 {
			u = -u
		}
		return d.integer(b, d.sign(i < 0), u, 10)
	case 'u':
		return d.integer(b, "", toUnsigned(s.ArgNumber(arg)), 10)
	case 'o':
		return d.integer(b, "", toUnsigned(s.ArgNumber(arg)), 8)
	case 'x', 'X':
		return d.integer(b, "", toUnsigned(s.ArgNumber(arg)), 16)
	case 'e', 'E', 'f', 'g', 'G':
		return d.float(b, s.ArgNumber(arg))
	case 'c':
		return d.character(b, byte(toInteger(s.ArgNumber(arg))))
	case 's':
		t := s.ArgString(arg)
		if d.precision < 0 && len(t) >= 100 {
			return append(s.space(b, len(t)), t...) // PUC appends a string this long without formatting it.
		}
		t = cString(t)
		if d.precision >= 0 {
			t = t[:min(d.precision, len(t))]
		}
		d.zero = false
		return pad(d, b, "", t)
	case 'q':
		return s.appendQuoted(b, s.ArgString(arg))
	}
	s.Errorf("invalid option '%%%s' to 'format'", cString(string(rune(d.verb))))
	return b
}

func (d *directive) sign(negative bool) string {
	switch {
	case negative:
		return "-"
	case d.plus:
		return "+"
	case d.space:
		return " "
	}
	return ""
}

// pad appends sign and text, padded to d.width.
func pad[T string | []byte](d *directive, b []byte, sign string, text T) []byte {
	fill := d.width - len(sign) - len(text)
	if fill <= 0 || d.minus {
		b = append(append(b, sign...), text...)
		return appendFill(b, ' ', fill)
	}
	if d.zero {
		return append(appendFill(append(b, sign...), '0', fill), text...)
	}
	return append(append(appendFill(b, ' ', fill), sign...), text...)
}

func appendFill(b []byte, c byte, n int) []byte {
	for range n {
		b = append(b, c)
	}
	return b
}

func (d *directive) integer(b []byte, sign string, u uint64, base int) []byte {
	if d.width == 0 && d.precision < 0 && !d.alt && d.verb != 'X' {
		return strconv.AppendUint(append(b, sign...), u, base)
	}
	var digits, text [128]byte
	n := strconv.AppendUint(digits[:0], u, base)
	if d.precision >= 0 {
		d.zero = false
		if u == 0 {
			n = n[:0]
		}
	}
	t := append(appendFill(text[:0], '0', d.precision-len(n)), n...)
	if d.alt && base == 8 && (len(t) == 0 || t[0] != '0') {
		t = append(append(digits[:0], '0'), strconv.AppendUint(text[:0], u, 8)[:len(t)]...)
	}
	if d.alt && base == 16 && u != 0 {
		sign = "0x"
	}
	if d.verb == 'X' {
		sign, t = strings.ToUpper(sign), bytes.ToUpper(t)
	}
	return pad(d, b, sign, t)
}

// character appends c for %c. A zero byte ends the padded text, as in PUC, which formats it as a C string.
func (d *directive) character(b []byte, c byte) []byte {
	d.zero = false
	if c != 0 {
		return pad(d, b, "", string([]byte{c}))
	}
	if d.minus {
		return b
	}
	return appendFill(b, ' ', d.width-1)
}

func (d *directive) float(b []byte, f float64) []byte {
	sign := d.sign(math.Signbit(f))
	f = math.Abs(f)
	if math.IsInf(f, 0) || math.IsNaN(f) {
		t := unusual(f)
		if isUpper(d.verb) {
			t = strings.ToUpper(t)
		}
		d.zero = false
		return pad(d, b, sign, t)
	}
	precision := d.precision
	if precision < 0 {
		precision = 6
	}
	var text [directiveBytesMax]byte
	t := text[:0]
	if d.verb|0x20 != 'g' {
		t = strconv.AppendFloat(t, f, d.verb, precision, 64)
		if d.alt && precision == 0 {
			t = withPoint(t)
		}
	} else {
		precision = max(precision, 1)
		if d.alt {
			t = appendGeneral(t, f, d.verb, precision)
		} else {
			t = strconv.AppendFloat(t, f, d.verb, precision, 64)
		}
	}
	return pad(d, b, sign, t)
}

// appendGeneral appends f as C's %#g does, which keeps trailing zeros and the decimal point.
func appendGeneral(t []byte, f float64, verb byte, precision int) []byte {
	t = strconv.AppendFloat(t, f, verb-2, precision-1, 64) // verb-2 turns g into e, and G into E.
	mark := bytes.IndexByte(t, verb-2)
	exponent, _ := strconv.Atoi(string(t[mark+1:]))
	if exponent >= -4 && exponent < precision {
		t = strconv.AppendFloat(t[:0], f, 'f', precision-1-exponent, 64)
	}
	return withPoint(t)
}

// withPoint inserts a decimal point after the leading digits of t, unless t has one.
func withPoint(t []byte) []byte {
	if bytes.IndexByte(t, '.') >= 0 {
		return t
	}
	i := 0
	for i < len(t) && isDigit(t[i]) {
		i++
	}
	t = append(t, 0)
	copy(t[i+1:], t[i:])
	t[i] = '.'
	return t
}

// appendQuoted appends t for %q, as a string literal that Lua can read back.
func (s *State) appendQuoted(b []byte, t string) []byte {
	b = append(s.space(b, len(t)+2), '"')
	for i := range len(t) {
		b = s.space(b, len(`\000"`))
		switch c := t[i]; c {
		case '"', '\\', '\n':
			b = append(b, '\\', c)
		case '\r':
			b = append(b, `\r`...)
		case 0:
			b = append(b, `\000`...)
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}
