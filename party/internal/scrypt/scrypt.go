// Package scrypt holds the cost parameter of passphrase encryption, so that tests can lower it.
package scrypt

// WorkFactor is log2 of the scrypt cost for new files. The default is that of the age encryption
// tool, and takes about a second and 256 MiB of memory.
var WorkFactor = 18
