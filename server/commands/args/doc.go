// Package args reads the arguments that commands of several families share: expiry, ranges, scans, numbers with a
// fraction. Families do not know each other, so what two of them need stands here, once.
package args
