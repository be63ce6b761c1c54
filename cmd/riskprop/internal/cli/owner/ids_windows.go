package owner

import "io/fs"

// IDs returns root's ids for every file, since Windows has no numeric owners.
func IDs(fs.FileInfo) (uid, gid int) { return 0, 0 }
