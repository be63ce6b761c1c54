package folders

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"runtime/debug"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/bank/cache"
	"riskprop/party/bank/learn"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// largeFile is the size, in bytes, at which a transactions file makes Features increase the
// frequency of garbage collection.
const largeFile = 50 << 20

// Features loads a bank's data from dir and computes the features that its model needs.
func Features(ctx context.Context, u *ui.UI, dir, bank string) (ledger.Files, *learn.Features, error) {
	input, err := config.ReadBank(dir)
	if err := cmp.Or(err, config.CheckComplete(dir)); err != nil {
		return input, nil, err
	}
	if _, content := input.Transactions.Open(); content.Size() >= largeFile {
		debug.SetGCPercent(20)
	}
	features, err := cache.Reader{Progress: u.ShowReading}.Features(ctx, input, bank)
	return input, features, err
}

// StageNear is like [disk.Stage], but does not create dir. If dir is missing, it uses the nearest
// ancestor that exists, which is on the same file system.
func StageNear(dir string) (stage string, remove func(), err error) {
	dir = filepath.Clean(dir)
	for _, err := os.Stat(dir); err != nil && dir != filepath.Dir(dir); _, err = os.Stat(dir) {
		dir = filepath.Dir(dir)
	}
	return disk.Stage(dir)
}
