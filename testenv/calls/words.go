package calls

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/frontend/command"
)

// word replaces plain, the default value for argument a, with a value that makes sense for the command, or occasionally
// with a boundary value.
func (g *Generator) word(a *command.Arg, plain string) string {
	switch {
	case a.Type == command.ArgKey:
		return g.key(plain)
	case a.Name == "serialized-value":
		return g.key("key:" + pick(g, "0", "1", "2", "3"))
	case a.Name == "ttl": // The large value is far in the future both as a duration and as a Unix time.
		return pick(g, "0", "0", "4102444800000", "-1")
	case a.Name == "type":
		return pick(g, "string", "list", "hash", "set", "zset", "stream", "other")
	case strings.HasSuffix(a.Name, "-pattern"):
		return pick(g, "string:*", "hash:*->w1", "#", "constant", plain)
	case strings.HasSuffix(a.Name, "-digest"): // the digests of the values w1 and w2
		return pick(g, "9a60a236294765aa", "fbebbf6e84a08e8e")
	case a.Name == "min-idle-time": // no reply may depend on the clock
		return "0"
	case a.Name == "seconds", a.Name == "milliseconds":
		return plain + "00000000"
	case a.Type == command.ArgUnixTime && g.decl.Name == "msetex":
		// A time in the past would leave keys for active expiry to delete.
		return plain
	case strings.HasPrefix(a.Name, "unix-time"):
		return pick(g, "1", "4102444800", "4102444801", "4102444802") + strings.Repeat("000", strings.Count(a.Name, "milli"))
	case a.Type == command.ArgInteger:
		return g.integer(a, plain)
	case a.Type == command.ArgDouble && g.decl.Group == command.GroupGeo:
		return g.ofGeo(a, plain)
	case a.Type == command.ArgDouble:
		return g.double(plain)
	case a.Type == command.ArgPattern:
		return plain
	case g.decl.Group == command.GroupStream:
		return g.ofStream(a)
	case g.edge, g.decl.Group == command.GroupGeo && slices.Contains(asking, g.decl.Name) && g.oneIn(4):
		g.edge = false
		return "edge"
	case a.Name == "encoding":
		return pick(g, "i", "u") + pick(g, "1", "5", "8", "31", "63", "64")
	case g.decl.Group == command.GroupSortedSet && a.Name != "member":
		return g.bound()
	}
	return g.element()
}

func (g *Generator) key(plain string) string {
	group := g.decl.Group
	if group == command.GroupGeneric || g.oneIn(50) {
		group = pick(g, g.decls...).Group
	}
	return fmt.Sprint(group) + strings.TrimPrefix(plain, "key")
}

func (g *Generator) integer(a *command.Arg, plain string) string {
	switch {
	case a.Name == "bit", g.decl.Name == "setbit" && a.Name == "value":
		return pick(g, "0", "1")
	case a.Name == "offset" && g.decl.Group == command.GroupSortedSet: // Valkey's encodings disagree on negative offsets.
		return pick(g, "0", "1", plain)
	case a.Name == "weight": // Plain weights keep scores from becoming -0, which only one encoding preserves.
	case g.oneIn(3):
		return pick(g, "0", "-1", "-"+plain, plain+"0")
	case g.decl.Name == "lset": // Valkey truncates LSET's index to 32 bits.
	case g.decl.Name == "bitfield" && a.Name == "value": // Valkey's overflow check itself overflows on extreme values.
	case g.oneIn(12) && a.Name != "offset" && !strings.Contains(g.decl.Name, "rand"):
		// Huge offsets, or huge counts of random elements, would take gigabytes.
		return pick(g, "2147483648", "-2147483649", "9223372036854775807", "-9223372036854775807", "9223372036854775808")
	}
	return plain
}

func (g *Generator) double(plain string) string {
	if g.oneIn(10) {
		return pick(g, "inf", "-inf", "nan", "5e-324", "1e-400", "1e300", "0.1", "(1")
	}
	return pick(g, plain, "-1"+plain, "1", "2")
}

// asking are the geo commands that take members and do not search around them.
var asking = strings.Fields(`geopos geohash geodist`)

// ofGeo returns a coordinate or a distance. Valkey's searches miss members at the edges of the map, so such members are
// named "edge", and no search reaches them. Positions never repeat, because Valkey's COUNT orders ties arbitrarily.
func (g *Generator) ofGeo(a *command.Arg, plain string) string {
	limit := map[string]string{"longitude": "180", "latitude": "85.05112878"}[a.Name]
	switch {
	case g.oneIn(30):
		return pick(g, "nan", "1e-400", "(1", "-181")
	case limit == "":
		return pick(g, plain, plain+"e1", "0")
	case g.decl.Name == "geoadd" && g.oneIn(20):
		g.edge = true
		return pick(g, "", "-") + limit
	}
	return strconv.FormatFloat((g.rand.Float64()*2-1)*pick(g, 0.1, 1, 10, 60), 'f', pick(g, 6, -1), 64)
}

// bound returns one end of a sorted set range. Lexicographic ranges are defined only for equal scores, so they get only
// the unbounded ends - and +.
func (g *Generator) bound() string {
	n := strconv.Itoa(g.rand.IntN(30) - 10)
	if (g.decl.Name == "zcount" || strings.HasSuffix(g.decl.Name, "score")) && g.oneIn(3) {
		return "(" + n
	}
	return pick(g, n, n, n, "-inf", "+inf", "-", "+")
}

func (g *Generator) ofStream(a *command.Arg) string {
	switch {
	case a.Name == "group", a.Name == "consumer", a.Name == "field":
		return a.Name + pick(g, "0", "1")
	case a.Name == "value":
		return g.element()
	case a.Name == "threshold":
		return strconv.Itoa(pick(g, g.rand.IntN(200), g.rand.IntN(g.id+1)))
	case g.decl.Name == "xadd" && !g.oneIn(4):
		return g.nextID()
	case g.decl.Name == "xreadgroup" && !g.oneIn(4):
		return ">"
	}
	ms := strconv.Itoa(max(0, g.id+1-g.rand.IntN(60)))
	return pick(g, ms, ms, ms+"-0", ms+"-0", ms+"-1", pick(g, "-", "+", "0", "("+ms))
}

func (g *Generator) nextID() string {
	g.id++
	return strconv.Itoa(g.id) + pick(g, "-0", "-*", "-1")
}

// element returns a member, a field or a value. Some are long enough to exceed the size limits of the compact
// encodings' blocks and nodes, or to make the whole value huge.
func (g *Generator) element() string {
	switch n := g.rand.IntN(200); {
	case n == 0 && g.decl.Group != command.GroupString: // Strings stay short, because LCS takes quadratic time.
		return strings.Repeat("x", pick(g, 4100, 8200, 70_000))
	case n < 10:
		return strings.Repeat("y", pick(g, 0, 64, 65, 127, 255))
	case n < 15:
		return pick(g, "32768", "-2147483649", "9223372036854775807", "007", "1.5")
	case n < 80:
		return strconv.Itoa(g.rand.IntN(60) - 20)
	}
	return "w" + strconv.Itoa(g.rand.IntN(pick(g, 4, 30)))
}
