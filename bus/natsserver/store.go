package natsserver

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/nats-io/nats-server/v2/server"
)

// checkStore refuses a single server's store in a cluster, and the reverse. A cluster deletes
// streams that its metadata does not list. A single server skips replicated streams, so the log
// would appear not to exist.
func checkStore(opts *server.Options) error {
	const remedy = "start it with its previous configuration, run riskprop log backup, " +
		"then riskprop log restore on servers with empty stores"
	store := os.DirFS(filepath.Join(opts.StoreDir, server.JetStreamStoreDir))
	streams, _ := fs.Glob(store, "*/streams/[^.]*") // Glob fails only on a malformed pattern
	if opts.Cluster.Port != 0 || opts.Gateway.Port != 0 {
		if metadata, _ := fs.Glob(store, "*/_js_/_meta_"); len(streams) > 0 && len(metadata) == 0 {
			return fmt.Errorf("%w: %s is the store of a single server, and a cluster would delete its log: %s", ErrConfig, opts.StoreDir, remedy)
		}
		return nil
	}
	for _, stream := range streams {
		var config server.StreamConfig
		text, err := fs.ReadFile(store, path.Join(stream, server.JetStreamMetaFile))
		if err == nil && json.Unmarshal(text, &config) == nil && config.Replicas > 1 {
			return fmt.Errorf("%w: %s is the store of a cluster, and a single server cannot load its log: %s", ErrConfig, opts.StoreDir, remedy)
		}
	}
	return nil
}
