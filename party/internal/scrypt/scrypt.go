// Package scrypt holds the cost of passphrase encryption, so that test support can lower it.
package scrypt

// WorkFactor is log2 of scrypt's cost for new files. Age's default takes a second and 256 MiB.
var WorkFactor = 18
