package natsserver

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/nats-io/nats-server/v2/server"
)

// checkStore returns an error if a standalone server's store is about to be used in a cluster, or
// vice versa. A cluster deletes streams that its metadata does not list. A standalone server skips
// replicated streams, so the log would appear not to exist.
func checkStore(opts *server.Options) error {
	const remedy = "start it with its previous configuration, run riskprop log backup, " +
		"then riskprop log restore on servers with empty stores"
	store := os.DirFS(filepath.Join(opts.StoreDir, server.JetStreamStoreDir))
	streams, _ := fs.Glob(store, "*/streams/[^.]*") // Glob fails only on a malformed pattern
	if opts.Cluster.Port != 0 || opts.Gateway.Port != 0 {
		if hasOrphans(store, streams) {
			return fmt.Errorf("%w: %s is the store of a single server, and a cluster would delete its log: %s",
				ErrConfig, opts.StoreDir, remedy)
		}
		return nil
	}
	for _, stream := range streams {
		if readInfo(store, stream).Replicas > 1 {
			return fmt.Errorf("%w: %s is the store of a cluster, and a single server cannot load its log: %s",
				ErrConfig, opts.StoreDir, remedy)
		}
	}
	return nil
}

// hasOrphans reports whether any of the given streams was created by a standalone server. This is
// assumed if the store has no cluster metadata, or if a stream is unreplicated and older than that
// metadata. The second test is needed because merely starting in a cluster writes the metadata.
func hasOrphans(store fs.FS, streams []string) bool {
	metadata, _ := fs.Glob(store, "*/_js_/_meta_")
	if len(metadata) == 0 {
		return len(streams) > 0
	}
	joined := readInfo(store, metadata[0]).Created
	return slices.ContainsFunc(streams, func(stream string) bool {
		info := readInfo(store, stream)
		return info.Replicas == 1 && (joined.IsZero() || info.Created.Before(joined))
	})
}

// readInfo returns the metadata of the stream stored in folder, or the zero value if it is
// unreadable.
func readInfo(store fs.FS, folder string) (info server.FileStreamInfo) {
	text, err := fs.ReadFile(store, path.Join(folder, server.JetStreamMetaFile))
	if err != nil || json.Unmarshal(text, &info) != nil {
		return server.FileStreamInfo{}
	}
	return info
}
