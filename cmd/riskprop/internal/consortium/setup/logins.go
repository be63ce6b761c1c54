package setup

import (
	"bytes"
	"errors"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"riskprop/bus/disk"
	"riskprop/bus/serverconf"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/human"
)

// usersOf returns a server configuration with only the users set: the consortium's parties,
// departing banks that still need a login, and any read-only viewer configured in dir.
func usersOf(consortium *config.Consortium, dir string) (serverconf.Config, error) {
	viewer, err := readViewer(dir)
	users := serverconf.Config{Operator: userOf(consortium.Operator), Viewer: viewer}
	for _, m := range consortium.Members {
		users.Members = append(users.Members, userOf(m))
	}
	for _, leaver := range consortium.Invitation.Leavers(time.Now()) {
		users.Members = append(users.Members, userOf(leaver.Public))
	}
	if consortium.Auditor != nil {
		users.Auditor = new(userOf(*consortium.Auditor))
	}
	return users, err
}

// warnOfLeavers prints a warning for each bank that is leaving the consortium, saying how long it
// still needs its NATS login. v may be nil.
func warnOfLeavers(u *ui.UI, v *config.Invitation) {
	for _, leaver := range v.Leavers(time.Now()) {
		u.Warn("%s is leaving, but is a member of a month that is open until %s, so --accounts keeps any login that "+
			"it has: remove that afterwards, or see \"Expelling a bank\" in docs/operations.md",
			leaver.Name, leaver.Until.UTC().Format(human.Time))
	}
}

// userOf returns the NATS user for a member, auditor or operator.
func userOf(p config.Public) serverconf.User {
	return serverconf.User{Name: p.Name, NKey: p.NKey}
}

// renderAccounts returns the new contents of the accountsFile in the folder o.Accounts. A departing
// bank that is missing from the existing file is not added back, since it may have been expelled.
// The previous invitation may be nil.
func (o InviteOptions) renderAccounts(u *ui.UI, previous, v *config.Invitation) (string, error) {
	dir := o.Accounts
	consortium := v.Consortium()
	consortium.Invitation = v
	users, err := usersOf(consortium, dir)
	if err != nil {
		return "", err
	}
	present, err := disk.ReadText(filepath.Join(dir, accountsFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	for _, leaver := range v.Leavers(time.Now()) {
		user := userOf(leaver.Public)
		if present == nil || bytes.Contains(present, []byte(strconv.Quote(serverconf.AccountOf(user)))) {
			continue
		}
		users.Members = slices.DeleteFunc(users.Members, func(other serverconf.User) bool { return other == user })
		u.Warn("%s is not in %s, and was not added: to admit every leaving bank, "+
			"run riskprop server-config --accounts conf --out %s --consortium %s",
			leaver.Name, accountsFile, human.ShellWord(dir), human.ShellWord(o.invitationFile()))
	}
	if previous != nil && present != nil {
		warnOfRestored(u, previous.Consortium(), consortium, present)
	}
	return users.RenderAccounts()
}

// warnOfRestored warns of each party that is in both consortia, but has no login in accounts, the
// text of the accountsFile. The operator may have removed it on purpose.
func warnOfRestored(u *ui.UI, previous, next *config.Consortium, accounts []byte) {
	accounts = commentLines.ReplaceAll(accounts, nil)
	others := slices.DeleteFunc(next.Parties(), func(p config.Public) bool { return p == next.Operator })
	for _, p := range slices.Insert(others, 0, next.Operator) {
		known, found := previous.Find(p.Name)
		if found && known.NKey == p.NKey && !bytes.Contains(accounts, []byte(p.NKey)) {
			u.Warn("%s has no login in %s, and --accounts restores it: if it must stay out, "+
				"remove it again before you reload the servers", p.Name, accountsFile)
		}
	}
}

var commentLines = regexp.MustCompile(`(?m)^\s*(#|//).*`)
