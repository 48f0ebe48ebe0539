package configs

import "math"

// JSONOptions are the directives of the module json.
type JSONOptions struct {
	JsonMaxDocumentSize int64
	JsonMaxPathLimit    int64
	JsonDebugMode       bool
}

func jsonTopic() topic {
	return topic{title: "JSON (loadmodule json)", module: &JSONModule, rows: []Directive{
		{Name: "json.max-document-size", kind: number{0, 0, longMax, memory},
			Doc: "Memory that a client can make one document grow to; 0 is no limit."},
		{Name: "json.max-path-limit", kind: number{128, 0, math.MaxInt32, plain},
			Doc: "How deeply a client can nest arrays and objects; more than 9999 counts as 9999."},
		{Name: "json.debug-mode", Flags: Immutable | Hidden, kind: yesno{},
			Doc:   "Allow the subcommands of JSON.DEBUG that test the table of member names.",
			Inert: "documents share no table of names"},
	}}
}
