package lua

// Brief reports whether f is sure to end soon whatever its arguments, so that the host need not be able to suspend or
// kill it. The check is conservative. The bytecode must be short, with no loops, nested functions or upvalues. It must
// not name anything in longNames, which could yield an arbitrary function or run as long as its arguments say.
func (f *Function) Brief() bool {
	p := f.proto
	if p == nil || len(p.upvalues)+len(p.functions) > 0 || len(p.code) > briefCodeMax {
		return false
	}
	for _, i := range p.code {
		switch i.op() {
		case opJump:
			if i.x() < 0 {
				return false
			}
		case opForPrep, opForIn:
			return false
		case opGetIndex, opSelf: // A key computed at run time could be one of longNames.
			if i.c() < constantBit {
				return false
			}
		}
	}
	for _, k := range p.constants {
		if longNames[k.Text()] {
			return false
		}
	}
	return true
}

const briefCodeMax = 256

var longNames = map[string]bool{
	"_G": true, "getfenv": true, "load": true, "loadstring": true, "next": true, "pairs": true, "rawget": true,
	"find": true, "gfind": true, "gmatch": true, "gsub": true, "match": true,
}
