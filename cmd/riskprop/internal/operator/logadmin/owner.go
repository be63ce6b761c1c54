package logadmin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"path/filepath"

	"riskprop/bus/disk"
	"riskprop/bus/jet"
	"riskprop/party/client"
	"riskprop/party/config"
)

// Earlier holds the --earlier flag, which names previous consortia with sessions on the same log.
type Earlier struct {
	Files []string `name:"earlier" sep:"none" placeholder:"FILE" help:"File of an earlier consortium that also used the log. Can be repeated."`
}

// load adds the earlier consortia to s. Call it before connecting.
func (e Earlier) load(s *commandState) error {
	for _, file := range e.Files {
		earlier, err := config.Load(file, config.ParseConsortium)
		if err != nil {
			return err
		}
		s.earlier = append(s.earlier, earlier)
	}
	return nil
}

// consortia returns the current consortium followed by any given with --earlier.
func (s *commandState) consortia() []*config.Consortium {
	return append([]*config.Consortium{s.consortium}, s.earlier...)
}

func (s *commandState) owner() *jet.Owner { return client.Owner(s.consortia()...) }

// checkUsable returns an error unless the consortium may use the log. If another consortium also
// uses it, checkUsable warns and clears s.log.Owner so that no owner is recorded.
func (s *commandState) checkUsable(ctx context.Context) error {
	if s.handle == nil { // offline: the command only reads backups
		return nil
	}
	err := s.handle.Sibling(s.log.Name).CheckOwner(ctx)
	if errors.Is(err, jet.ErrTwoOwners) {
		s.Warn("%v", err)
		s.log.Owner = nil
		return nil
	}
	return err
}

// claim records the consortium and its current keys as the owner of an existing log. The log works
// without an owner, so a failure only causes a warning.
func (s *commandState) claim(ctx context.Context) {
	if err := jet.Claim(ctx, s.connection, s.log); err != nil && ctx.Err() == nil {
		s.Warn("cannot record the owner of the log %s: %v", s.log.Name, err)
	}
}

// ownerFile stores the log's owner in a backup. It is separate from the manifest because earlier
// releases reject unknown manifest fields.
const ownerFile = "owner.json"

// saveOwner writes ownerFile into a backup's folder if the log is in a shared NATS account and has
// a recorded owner.
func (s *commandState) saveOwner(ctx context.Context, folder string) error {
	if !s.party.SharedAccount {
		return nil
	}
	stored, err := s.handle.Logs(ctx)
	if err != nil || stored[s.log.Name].Owner == nil {
		return err
	}
	text, err := json.Marshal(stored[s.log.Name].Owner)
	if err != nil {
		return err
	}
	return disk.Create(filepath.Join(folder, ownerFile), append(text, '\n'), disk.Secret)
}

// readOwner returns the contents of ownerFile, or nil if it is missing or damaged. Ownership is
// then inferred from the backup's signatures.
func (b *backup) readOwner() (owner map[string]string) {
	file, err := b.open(ownerFile)
	if err != nil {
		return nil
	}
	defer file.Close() // read-only, so a close error loses no data
	if json.NewDecoder(io.LimitReader(file, maxManifest)).Decode(&owner) != nil {
		return nil
	}
	return owner
}
