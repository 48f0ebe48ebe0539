package acl

import (
	"slices"
	"strings"
)

// Commands and categories that an ACL file written for another server may name, but that this server lacks: those of
// Redis 8 and its bundled modules, and the path hash of Valkey 9.2.
var (
	redisNames = strings.Fields(`
		@bloom @cms @cuckoo @json @search @tdigest @timeseries @topk
		cluster|migration delex digest hotkeys sflush trimslots xcfgset xidmprecord
		vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim
		backup bless blmovem bzmove gcra gcrasetvalue himport sdiffcard sunioncard @ratelimit
		saddex sexpire sexpireat sexpiretime spersist spexpire spexpireat spexpiretime spttl sttl
		@array arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset arnext
		arop arring arscan arseek arset
		tfcall tfcallasync tfunction
		@pathhash phdel phget phgetall phmget phmset phpathcount phpathdel phpathexists phpathscan phprefixes phscan phset`)
	redisPrefixes = strings.Fields(`
		backup| bless| himport| hotkeys| tfunction|
		_ft. bf. cf. cms. ft. graph. json. search. tdigest. timeseries. topk. ts.`)
)

// withoutRedisRules removes the rules about commands that only Redis has from a rule or selector of a file, and returns
// a warning for each. They can neither allow nor forbid anything here. A misspelt name stays, and is refused.
func (c *Commands) withoutRedisRules(rule string) (rest string, warnings []string) {
	skips := func(word string) bool {
		if !c.isRedisRule(word) {
			return false
		}
		warnings = append(warnings, "the rule "+word+" is skipped: "+
			"only Redis, Valkey 9.2 or a module that is off has what it names")
		return true
	}
	if skips(rule) {
		return "", warnings
	}
	if strings.HasPrefix(rule, "(") && strings.HasSuffix(rule, ")") {
		words := slices.DeleteFunc(strings.Split(rule[1:len(rule)-1], " "), skips)
		rule = "(" + strings.Join(words, " ") + ")"
	}
	return rule, warnings
}

func (c *Commands) isRedisRule(rule string) bool {
	if !strings.HasPrefix(rule, "+") && !strings.HasPrefix(rule, "-") || hasBlanks(rule) {
		return false
	}
	name := strings.ToLower(rule[1:])
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	category, isCategory := strings.CutPrefix(name, "@")
	existsHere := c.find(name) != nil || isCategory && c.categories.ByName([]byte(category)) != 0
	return !existsHere && (slices.Contains(redisNames, name) || slices.ContainsFunc(redisPrefixes, hasPrefix))
}
