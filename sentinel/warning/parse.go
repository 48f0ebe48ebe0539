package warning

import (
	"regexp"
	"slices"
	"strings"
)

// Parts is a warning's text split into code, problem and remedy, for callers that display them separately.
type Parts struct {
	// Code is "" for text that is not a declared warning.
	Code    string
	Problem string
	Remedy  string
}

var (
	codePattern = regexp.MustCompile(` \[([a-z-]+)\](?:;? |$)`)
	declared    = Kinds()
)

// Parse splits text that [Warning.String] or [Join] has written into its warnings. Trailing text without a known code
// becomes a Parts with only Problem set.
func Parse(text string) (all []Parts) {
	from := 0
	for _, at := range codePattern.FindAllStringSubmatchIndex(text, -1) {
		code := text[at[2]:at[3]]
		if i := slices.IndexFunc(declared, func(k *Kind) bool { return k.Code == code }); i >= 0 {
			all = append(all, declared[i].parse(text[from:at[0]]))
			from = at[1]
		}
	}
	if from < len(text) {
		all = append(all, Parts{Problem: text[from:]})
	}
	return all
}

// Parts splits w into code, problem and remedy. w must not be the zero Warning.
func (w Warning) Parts() Parts { return w.Kind.parse(strings.TrimSuffix(w.text, " ["+w.Kind.Code+"]")) }

// WithoutForce returns w without any advice to use FORCE; see [Parts.WithoutForce].
func (w Warning) WithoutForce() Warning {
	if w.Found() {
		p := w.Parts().WithoutForce()
		w.text = p.Problem + "; " + p.Remedy + " [" + p.Code + "]"
	}
	return w
}

// ForShard is the warning without the advice to lower min-sync-replicas, since a shard cannot leave strict mode.
func (w Warning) ForShard() Warning {
	if w.Kind == SyncTooFew || w.Kind == SyncStalled {
		p := w.Parts()
		remedy, _, _ := strings.Cut(p.Remedy, "; ")
		w.text = p.Problem + "; " + remedy + " [" + p.Code + "]"
	}
	return w
}

// parse splits the text of a warning of kind k into problem and remedy. It finds the remedy by searching for the fixed
// words with which the template k.Remedy begins. It takes those words only from the first clause, since WithoutForce
// may have removed later clauses from the text.
func (k *Kind) parse(text string) Parts {
	opening, _, _ := strings.Cut(k.Remedy, "<")
	opening, _, _ = strings.Cut(opening, "; ")
	at := strings.LastIndex(text, "; "+opening)
	if at < 0 {
		return Parts{Code: k.Code, Problem: text}
	}
	return Parts{Code: k.Code, Problem: text[:at], Remedy: text[at+len("; "):]}
}

// WithoutForce leaves out the clauses of the remedy that name a forced step, which can lose data or split a group.
// A remedy never begins with such a clause.
func (p Parts) WithoutForce() Parts {
	forced := func(clause string) bool { return strings.Contains(clause, "FORCE") }
	p.Remedy = strings.Join(slices.DeleteFunc(strings.Split(p.Remedy, "; "), forced), "; ")
	return p
}
