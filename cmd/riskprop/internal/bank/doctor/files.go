package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/rs/zerolog"

	"riskprop/bus/disk"
	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
)

// checkConfiguration reads the party's configuration, which the remaining checks need.
func (c *checker) checkConfiguration() bool {
	var err error
	if c.party, err = config.Load(c.config, config.ParseParty); err != nil {
		c.report("config", "fix the file, or select another with --config", err)
		return false
	}
	c.Name = c.party.Name
	c.ok("config", "%s is the configuration of %s", c.config, c.party.Name)
	c.checkLines("config", c.party)
	if session, err := config.LoadSession(c.session); err == nil { // checkVersions reports the error
		c.checkLines("config", session)
	}
	return true
}

// checkLines reports a value in file that runs over several lines.
func (c *checker) checkLines(check string, file interface{ CheckLines() error }) {
	if err := file.CheckLines(); err != nil {
		c.fail(check, "correct the file before the next session begins", "%v", err)
	}
}

// checkIdentity loads the identity and any configured passphrase, and verifies the identity's keys
// against the consortium.
func (c *checker) checkIdentity(ctx context.Context) {
	if !c.party.Passphrase.Asked() {
		passphrase, err := c.party.Passphrase.Read(ctx)
		clear(passphrase)
		if err != nil {
			c.report("passphrase", "the passphrase must be the first line of a private file, or of a command's output"+
				c.rerunAdvice(), err)
			return
		}
		c.ok("passphrase", "read from %s", c.party.Passphrase)
	}
	id, err := c.ui.Hooks(zerolog.Nop()).ReadIdentity(ctx, c.party)
	if err != nil {
		c.report("identity", "check identity in the configuration, and passphrase_file if it is encrypted; "+
			"the file must be readable by the party's user, and by no others; if the identity is lost, "+
			"create a new one and a new consortium file"+c.rerunAdvice(), err)
		return
	}
	c.Role = id.Role
	if !c.checkKnown(id) {
		id.Wipe()
		return
	}
	c.id = id
	if !hasModes {
		c.ok("identity", "the consortium lists the keys of %s; its access list is not checked", c.party.Identity)
		return
	}
	if folder := filepath.Dir(c.party.Identity); writableByOthers(folder) {
		c.warn("identity", restrict(folder),
			"other users of this machine can write to %s and could replace %s", folder, c.party.Identity)
		return
	}
	c.ok("identity", "only its owner can read %s; the consortium lists its keys for the %s %s",
		c.party.Identity, id.Role, id.Name)
}

// checkKnown reports whether id belongs to this party and has the keys that the consortium lists.
func (c *checker) checkKnown(id *config.Identity) bool {
	if id.Name != c.party.Name {
		c.fail("identity", "set identity in the configuration to this party's file",
			"%s is the identity of %s, but the configuration is for %s", c.party.Identity, id.Name, c.party.Name)
		return false
	}
	if c.consortium == nil {
		c.unknown("identity", "only its owner can read %s; its keys cannot be checked without the consortium",
			c.party.Identity)
		return false
	}
	listing := c.consortiumWith(id.Name)
	c.roster = listing.Roster()
	if public, found := listing.Find(id.Name); !found || public != id.Public() {
		c.fail("identity", "use the identity from which the consortium file was created, "+
			"or recreate that file from the current public files",
			"the consortium does not list the %s %s with the keys of %s", id.Role, id.Name, c.party.Identity)
		return false
	}
	return true
}

// checkData validates the bank's accounts and transactions.
func (c *checker) checkData() {
	const remedy = "set data in the configuration to the folder with " +
		store.AccountsFile + " and " + store.TransactionsFile
	if c.party.Data == "" {
		c.fail("data", remedy, "no folder is configured")
		return
	}
	if m := c.party.Monthly; m != nil {
		if mapping, err := config.LoadMap(m.Mapping); err != nil {
			c.warn("mapping", "fix the mapping; if it is missing, riskprop join drafts one from an export",
				"%v", err)
		} else {
			c.checkLines("mapping", mapping)
		}
		for _, warning := range (config.LabelSource{Path: m.Labels}).Ignored(filepath.Dir(m.Labels)) {
			c.warn("data", "check whether this is intended", "%s", warning)
		}
	}
	dir, covers, err := c.dataDir()
	_, statErr := os.Stat(dir)
	_, unlisted := errors.AsType[*fs.PathError](err)
	missing := errors.Is(statErr, fs.ErrNotExist) && !unlisted
	if missing && c.party.Monthly != nil {
		c.ok("data", "not prepared yet: riskprop monthly --dry-run checks the export")
		return
	}
	if err != nil {
		c.report("data", "create the month's folder, or check --session and the data setting", err)
		return
	}
	input, err := config.ReadBank(dir)
	if err != nil {
		c.report("data", remedy, err)
		return
	}
	if c.roster == nil {
		c.unknown("data", "the files in %s can be read, but not checked without the consortium", dir)
		return
	}
	l, err := input.Read(config.Parameters{}.Rules().Compacted(), c.party.Name, c.roster.Names())
	if err != nil {
		command := "riskprop check"
		if c.session != "" {
			command += " --session " + human.ShellWord(c.session)
		}
		c.report("data", "fix the file: "+command+" lists its problems", err)
		return
	}
	c.resultsSize = analysis.Size(len(l.Accounts))
	c.checkCeiling(covers, len(l.Accounts))
	if err := l.CheckMonth(covers); err != nil {
		report := c.fail
		if c.session == "" { // just warn, since the month was guessed from the folder's path
			report = c.warn
		}
		report("data", "replace the files, or specify the session file with --session", "%v", err)
		return
	}
	warnings := slices.Concat(config.FolderWarnings(dir), l.SessionWarnings(covers).Texts(), l.Warnings)
	if len(warnings) > 0 {
		c.warn("data", "check whether this is intended", "%s: %s", dir, warnings[0])
		return
	}
	text := fmt.Sprintf("%s is valid (accounts: %d, transactions: %d", dir, len(l.Accounts), l.Len())
	if n := l.Counts.FromOutside + l.Counts.ToOutside; n > 0 {
		text += fmt.Sprintf(", with non-member banks: %d", n)
	}
	c.ok("data", "%s)", text)
}

// checkCeiling checks the number of accounts against max_accounts. The limit comes from the session
// file or, without one, from the invitation's terms for the given month.
func (c *checker) checkCeiling(month string, accounts int) {
	const remedy = "all members must have the new max_accounts: see docs/invitations.md"
	session, err := config.LoadSession(c.session)
	report := c.fail
	if c.session == "" && c.party.Invitation != nil {
		session, _, err = c.party.Invitation.Month(month)
		report = c.warn // only a warning, since the month may be over
	}
	if err != nil {
		if c.party.Invitation != nil && len(c.party.Invitation.Ceilings()) > 0 {
			c.unknown("ceiling", "cannot tell which max_accounts applies to the data: %v", err)
		}
		return
	}
	warnings, err := session.CheckAccounts(c.party.Name, accounts)
	if err != nil {
		report("ceiling", remedy, "%v", err)
	}
	for _, warning := range warnings {
		c.warn("ceiling", remedy, "%s", warning)
	}
}

// dataDir returns the data folder to check and the period that its data cover. Without --session,
// it selects the latest month.
func (c *checker) dataDir() (dir, covers string, err error) {
	if c.session == "" {
		dir, err = c.party.LatestDataDir()
		for _, month := range regexp.MustCompile(`[0-9]{4}-[0-9]{2}`).FindAllString(dir, -1) {
			if !strings.Contains(c.party.Data, month) {
				covers = month
			}
		}
		return dir, covers, err
	}
	session, err := config.LoadSession(c.session)
	if err != nil {
		return "", "", err
	}
	manifest, err := session.Propagation()
	if err != nil {
		return "", "", err
	}
	dir, err = c.party.DataDir(manifest)
	return dir, manifest.Covers, err
}

// checkScores checks that the results folder is writable, is protected from other users and has
// enough free space.
func (c *checker) checkScores() {
	if c.party.Scores == "" {
		c.fail("scores", "set scores in the configuration to the folder for the results", "no folder is configured")
		return
	}
	folder := disk.Output{Dir: filepath.Dir(c.party.Scores), Private: true, Shared: true}
	if err := folder.Check(filepath.Join(filepath.Base(c.party.Scores), "doctor")); err != nil {
		c.report("scores", "make the folder writable by this user, or configure another", err)
		return
	}
	if disk.GroupReadable(c.party.Scores) {
		c.ok("scores", "the owner has made %s group-readable", c.party.Scores)
	} else {
		c.checkPrivate("scores", c.party.Scores)
	}
	at := c.party.Scores
	free, err := c.free(at)
	for errors.Is(err, fs.ErrNotExist) && at != filepath.Dir(at) { // not created yet, so try its parent
		at = filepath.Dir(at)
		free, err = c.free(at)
	}
	if err != nil {
		c.unknown("room", "cannot measure the free space for %s: %v", c.party.Scores, err)
	} else if free < c.resultsSize {
		c.warn("room", "free up disk space, or set scores to a folder on another disk",
			"the results of a run need %s, but the disk that holds %s has only %s free",
			human.Size(c.resultsSize), c.party.Scores, human.Size(free))
	}
}

// checkState checks that the state folder is writable. The party records there which log it has
// written to.
func (c *checker) checkState() {
	err := disk.Output{Dir: c.party.State, Private: true, Shared: true}.Check(c.party.Name + "-doctor.watermark")
	if err != nil {
		c.report("state", "set state in the configuration to a folder that this user can write to", err)
	}
}

// checkKeys checks the folder for key shares, which is optional, and the shares in it.
func (c *checker) checkKeys(ctx context.Context) {
	if c.party.Keys == "" {
		return
	}
	c.checkPrivate("keys", c.party.Keys)
	if c.roster == nil {
		return // a missing consortium was already reported
	}
	shares, _ := fs.Glob(os.DirFS(c.party.Keys), filepath.Base(c.party.ShareFile("*"))) // the pattern is valid
	for _, name := range shares {
		c.checkShare(ctx, filepath.Join(c.party.Keys, name))
	}
}

// checkShare checks a key share, as far as that is possible without asking for a passphrase.
func (c *checker) checkShare(ctx context.Context, path string) {
	const remedy = "move the file aside to recover the share from the log, or restore a backup with riskprop key import"
	if err := config.CheckEncryptedShare(path); err != nil {
		c.report("keys", remedy, err)
		return
	}
	if c.party.Passphrase.Asked() {
		c.warn("keys", "add passphrase_file or passphrase_command to the configuration to run unattended",
			"the party asks for the passphrase of %s at every start", path)
		return
	}
	passphrase, err := c.party.Passphrase.Read(ctx)
	if err != nil {
		return // checkIdentity already reported this error
	}
	defer clear(passphrase)
	share, err := config.ReadKeyShare(path, passphrase, c.roster)
	switch session := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)); {
	case err != nil:
		c.report("keys", remedy, err)
	case share.Name != c.party.Name || share.Session != session:
		c.fail("keys", remedy, "%s is %v, not the key share of %s from session %s", path, share, c.party.Name, session)
	default:
		c.ok("keys", "%s is %v", path, share)
	}
}

// checkMetrics checks whether the address for metrics is free.
func (c *checker) checkMetrics() {
	if c.party.Metrics == "" {
		return
	}
	listener, err := net.Listen("tcp", c.party.Metrics)
	if err != nil {
		c.warn("metrics", "choose another address, unless this party is already running and using it",
			"%v", err)
		return
	}
	_ = listener.Close() // unused, so a close error loses no data
	c.ok("metrics", "%s is free", c.party.Metrics)
}

// hasModes reports whether file mode bits determine access on this platform.
const hasModes = runtime.GOOS != "windows"

// checkPrivate checks that folder is accessible only to its owner. It need not exist yet.
func (c *checker) checkPrivate(check, folder string) {
	info, err := os.Stat(folder)
	switch {
	case errors.Is(err, fs.ErrNotExist) && !hasModes:
		c.ok(check, "%s does not exist yet: it will inherit the access list of its parent", folder)
		return
	case errors.Is(err, fs.ErrNotExist):
		c.ok(check, "%s does not exist yet: it will be created with owner-only access", folder)
		return
	case err != nil:
		c.report(check, "make it readable by this user", err)
		return
	case !info.IsDir():
		c.fail(check, "specify a folder in the configuration", "%s is not a folder", folder)
		return
	case !hasModes:
		c.ok(check, "%s is a folder; its access list is not checked", folder)
		return
	case info.Mode().Perm()&0o077 != 0:
		c.warn(check, restrict(folder),
			"other users of this machine have access to %s (mode %04o)", folder, info.Mode().Perm())
		return
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		c.report(check, "make it readable by this user", err)
		return
	}
	c.ok(check, "only its owner can open %s (files: %d)", folder, len(entries))
}

// writableByOthers reports whether folder is group- or world-writable.
func writableByOthers(folder string) bool {
	info, err := os.Stat(folder)
	return err == nil && info.Mode().Perm()&0o022 != 0
}
