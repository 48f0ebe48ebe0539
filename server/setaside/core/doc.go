// Package core decides whether data that is about to be replaced must be set aside first, and whether there is disk
// space for it. The data that replaces it is called the successor.
package core
