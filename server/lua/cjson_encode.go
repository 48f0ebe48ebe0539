package lua

import "math"

// jsonSettings are the settings of one cjson table. They outlive the script that changes them.
type jsonSettings struct {
	// sparseConvert encodes excessively sparse arrays as objects, instead of raising an error.
	sparseConvert bool
	sparseRatio   int32
	sparseSafe    int32
	encodeDepth   int
	decodeDepth   int
	precision     int
	// keepBuffer is stored only for scripts to read back. This implementation always reuses its buffer.
	keepBuffer bool
	// encodeInvalid says how infinities and NaN are encoded: invalidRefused, invalidWritten or invalidNull.
	encodeInvalid int
	decodeInvalid bool
}

const (
	invalidRefused = iota
	invalidWritten
	invalidNull
)

func openCjson(s *State) { s.Globals().SetText("cjson", newCjson(s)) }

// newCjson makes a cjson table with settings of its own, as cjson.new does.
func newCjson(s *State) Value {
	c := &jsonSettings{
		sparseRatio: 2, sparseSafe: 10, encodeDepth: 1000, decodeDepth: 1000, precision: numberDigits,
		keepBuffer: true, decodeInvalid: true,
	}
	t := s.NewTable(0, 0)
	s.Register(t, "encode", c.encode)
	s.Register(t, "decode", c.decode)
	s.Register(t, "encode_sparse_array", c.setSparse)
	s.Register(t, "encode_max_depth", func(s *State) int { return s.setDepth(&c.encodeDepth) })
	s.Register(t, "decode_max_depth", func(s *State) int { return s.setDepth(&c.decodeDepth) })
	s.Register(t, "encode_number_precision", c.setPrecision)
	s.Register(t, "encode_keep_buffer", c.setKeepBuffer)
	s.Register(t, "encode_invalid_numbers", c.setEncodeInvalid)
	s.Register(t, "decode_invalid_numbers", c.setDecodeInvalid)
	s.Register(t, "new", func(s *State) int { s.Push(newCjson(s)); return 1 })
	t.SetText("null", Light(0))
	t.SetText("_NAME", s.NewString("cjson"))
	t.SetText("_VERSION", s.NewString("2.1.0"))
	return t.Value()
}

// jsonEncoder encodes one value. It runs no metamethods, so no table can change during the encoding.
type jsonEncoder struct {
	*jsonSettings
	state *State
	b     []byte
}

func (c *jsonSettings) encode(s *State) int {
	if s.Args() != 1 {
		s.ArgError(1, "expected 1 argument")
	}
	e := jsonEncoder{c, s, s.Scratch()}
	e.value(s.Arg(1), 0, 1)
	s.Push(s.Finish(e.b))
	return 1
}

func (e *jsonEncoder) space(n int) { e.b = e.state.space(e.b, n) }

func (e *jsonEncoder) fail(v Value, why string) {
	e.state.Errorf("Cannot serialise %s: %s", v.Kind(), why)
}

// value appends v, which is nested in depth tables. slots is how many Lua stack slots C's cjson would use at this
// point. As in PUC Lua, the limit on those slots can refuse nesting that encodeDepth would allow.
func (e *jsonEncoder) value(v Value, depth, slots int) {
	switch v.Kind() {
	case KindString:
		e.text(v.Text())
	case KindNumber:
		e.number(v)
	case KindBool:
		e.space(5)
		if v.Truthy() {
			e.b = append(e.b, "true"...)
		} else {
			e.b = append(e.b, "false"...)
		}
	case KindTable:
		depth++
		if depth > e.encodeDepth || slots+3 > resultSlotsMax {
			e.state.Errorf("Cannot serialise, excessive nesting (%d)", depth)
		}
		if t := v.Table(); t != nil {
			if n := e.arrayLength(t); n > 0 {
				e.array(t, n, depth, slots)
			} else {
				e.object(t, depth, slots)
			}
		}
	default:
		if !v.IsNil() && v != Light(0) {
			e.fail(v, "type not supported")
		}
		e.space(4)
		e.b = append(e.b, "null"...)
	}
}

// arrayLength returns t's largest key if t is to be encoded as an array, which requires all keys to be positive
// integers. Otherwise the result is 0 or less.
func (e *jsonEncoder) arrayLength(t *Table) int {
	last, count := int32(0), int32(0)
	for k, _, at := t.Walk(0); !k.IsNil(); k, _, at = t.Walk(at) {
		f := k.Float()
		if !k.IsNumber() || f < 1 || f != math.Floor(f) {
			return -1
		}
		if f > float64(last) {
			last = math.MinInt32
			if f <= math.MaxInt32 { // A larger key becomes MinInt32, as in C's conversion to int.
				last = int32(f)
			}
		}
		count++
	}
	if e.sparseRatio > 0 && last > count*e.sparseRatio && last > e.sparseSafe {
		if !e.sparseConvert {
			e.fail(t.Value(), "excessively sparse array")
		}
		return -1
	}
	return int(last)
}

func (e *jsonEncoder) array(t *Table, n, depth, slots int) {
	e.state.Spend(n)
	e.space(2)
	e.b = append(e.b, '[')
	for i := 1; i <= n; i++ {
		if i > 1 {
			e.b = append(e.b, ',')
		}
		e.value(t.GetInt(i), depth, slots+1)
		e.space(1)
	}
	e.b = append(e.b, ']')
}

func (e *jsonEncoder) object(t *Table, depth, slots int) {
	e.space(2)
	e.b = append(e.b, '{')
	first := true
	for k, v, at := t.Walk(0); !k.IsNil(); k, v, at = t.Walk(at) {
		if !first {
			e.b = append(e.b, ',')
		}
		first = false
		switch k.Kind() {
		case KindNumber:
			e.b = append(e.b, '"')
			e.number(k)
			e.b = append(e.b, '"')
		case KindString:
			e.text(k.Text())
		default:
			e.fail(k, "table key must be a number or string")
		}
		e.b = append(e.b, ':')
		e.value(v, depth, slots+2)
		e.space(2)
		e.state.Spend(1)
	}
	e.b = append(e.b, '}')
}

func (e *jsonEncoder) number(v Value) {
	f := v.Float()
	e.space(numberBytesMax)
	if math.IsInf(f, 0) || math.IsNaN(f) {
		switch {
		case e.encodeInvalid == invalidRefused:
			e.fail(v, "must not be NaN or Inf")
		case e.encodeInvalid == invalidNull:
			e.b = append(e.b, "null"...)
			return
		case math.IsNaN(f):
			e.b = append(e.b, "nan"...) // NaN is written without a sign.
			return
		}
	}
	e.b = appendDigits(e.b, f, e.precision)
}

// jsonEscapes maps each byte that needs escaping to the character after the backslash, which is u for \u00xx. Other
// bytes map to 0.
var jsonEscapes = func() (t [256]byte) {
	for c := range 0x20 {
		t[c] = 'u'
	}
	for i, c := range []byte("\b\t\n\f\r") {
		t[c] = "btnfr"[i]
	}
	t[0x7f] = 'u'
	t['"'] = '"'
	t['\\'] = '\\'
	t['/'] = '/'
	return t
}()

func (e *jsonEncoder) text(t string) {
	e.space(len(t) + 3)
	b := append(e.b, '"')
	plain := 0 // the start of the unescaped bytes that have yet to be copied
	for i := range len(t) {
		escape := jsonEscapes[t[i]]
		if escape == 0 {
			continue
		}
		b = e.state.space(b, len(t)-plain+len(`\u0000":`))
		b = append(append(b, t[plain:i]...), '\\', escape)
		if escape == 'u' {
			b = append(b, '0', '0', hexDigits[t[i]>>4], hexDigits[t[i]&15])
		}
		plain = i + 1
	}
	e.b = append(append(b, t[plain:]...), '"')
}

const hexDigits = "0123456789abcdef"

// The functions below change a setting and return its value. An argument that is nil or missing leaves it unchanged.

// settings checks the arguments of a cjson configuration function: it raises an error if there are more than n.
func (s *State) settings(n int) {
	if s.Args() > n {
		s.ArgError(n+1, "found too many arguments")
	}
}

// setInteger pushes and returns the new value of an integer setting: argument number arg, or the current value (was) if
// that argument is missing. It raises an error unless the value is between least and most. Like C's cjson, it always
// names argument 1 in the error.
func (s *State) setInteger(arg int, was, least, most int) int {
	v := s.OptInt(arg, was)
	if v < least || v > most {
		s.ArgError(1, "expected integer between "+itoa(least)+" and "+itoa(most))
	}
	s.Push(Int(v))
	return v
}

func itoa(i int) string { return string(appendNumber(nil, float64(i))) }

// setOption pushes the new value of a setting, which argument number arg selects from words, and returns its index in
// words. If the argument is missing, the current index (was) stays. false and true stand for the first two words.
func (s *State) setOption(arg, was int, words ...string) int {
	v := was
	switch a := s.Arg(arg); a.Kind() {
	case KindNil:
	case KindBool:
		v = invalidRefused
		if a.Truthy() {
			v = invalidWritten
		}
	default:
		word := s.ArgString(arg)
		for v = 0; words[v] != word; v++ {
			if v+1 == len(words) {
				s.badOption(arg, word)
			}
		}
	}
	if v < 2 {
		s.Push(Bool(v == 1))
	} else {
		s.Push(s.NewString(words[v]))
	}
	return v
}

func (s *State) setSwitch(arg int, was bool) bool {
	v := 0
	if was {
		v = 1
	}
	return s.setOption(arg, v, "off", "on") == 1
}

func (c *jsonSettings) setSparse(s *State) int {
	s.settings(3)
	c.sparseConvert = s.setSwitch(1, c.sparseConvert)
	c.sparseRatio = int32(s.setInteger(2, int(c.sparseRatio), 0, math.MaxInt32))
	c.sparseSafe = int32(s.setInteger(3, int(c.sparseSafe), 0, math.MaxInt32))
	return 3
}

func (s *State) setDepth(depth *int) int {
	s.settings(1)
	*depth = s.setInteger(1, *depth, 1, math.MaxInt32)
	return 1
}

func (c *jsonSettings) setPrecision(s *State) int {
	s.settings(1)
	c.precision = s.setInteger(1, c.precision, 1, numberDigits)
	return 1
}

func (c *jsonSettings) setKeepBuffer(s *State) int {
	s.settings(1)
	c.keepBuffer = s.setSwitch(1, c.keepBuffer)
	return 1
}

func (c *jsonSettings) setEncodeInvalid(s *State) int {
	s.settings(1)
	c.encodeInvalid = s.setOption(1, c.encodeInvalid, "off", "on", "null")
	return 1
}

func (c *jsonSettings) setDecodeInvalid(s *State) int {
	s.settings(1)
	c.decodeInvalid = s.setSwitch(1, c.decodeInvalid)
	return 1
}
