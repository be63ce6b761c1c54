// Package scrypt holds the cost of passphrase encryption, so that test support can lower it.
package scrypt

// WorkFactor is log2 of the scrypt cost for new files. The default, taken from age, needs about a
// second and 256 MiB.
var WorkFactor = 18
