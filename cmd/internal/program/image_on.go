//go:build image

package program

// BuiltForImage is true in the build for the container image, which has the tag `image`.
const BuiltForImage = true
