// Package args parses the arguments that several command families share: expiry options, ranges, scan options and
// decimal numbers. The families do not import each other, so code that two of them need lives here.
package args
