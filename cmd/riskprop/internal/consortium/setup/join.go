package setup

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/bank/export"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/human"
)

// JoinOptions holds the options of the join command.
type JoinOptions struct {
	File        string   `arg:"" help:"The invitation file from the operator."`
	Fingerprint string   `required:"" placeholder:"F" help:"Invitation fingerprint, short or full, received over another channel."`
	Config      string   `default:"config.yaml" placeholder:"FILE" help:"The party's configuration (default: ${default})."`
	Former      []string `sep:"none" placeholder:"FILE" help:"Public file of a former identity of this party."`
	Accept      bool     `help:"Agree to the changes that cause a warning. Read them first."`
	DryRun      bool     `help:"Show what would change, and write nothing."`
	ui.Format
}

// Run verifies an invitation and accepts it on the party's behalf.
func (o JoinOptions) Run(ctx context.Context, u *ui.UI) error {
	v, err := config.LoadInvitation(o.File, o.Fingerprint)
	if err != nil {
		return err
	}
	p, err := config.Load(o.Config, config.ParseParty)
	if err != nil {
		return err
	}
	j := joiner{UI: u, file: o.Config, party: p, invitation: v}
	for _, file := range o.Former {
		former, err := config.Load(file, config.ParsePublic)
		if err != nil {
			return err
		}
		if former.Name != p.Name {
			return fmt.Errorf("%s is the public file of %s: "+
				"--former needs a public file of %s", file, former.Name, p.Name)
		}
		j.former = append(j.former, former)
	}
	if err := j.review(ctx); err != nil {
		return fmt.Errorf("%s: %w", o.File, err)
	}
	if terms := j.report.termsToAccept(); terms != nil && !o.Accept {
		if !o.DryRun {
			return errors.Join(u.Report(j.report), fmt.Errorf("%s has not joined, because of the warnings about %s: "+
				"if you agree to these changes, run the same command with --accept", p.Name, human.List(terms)))
		}
		u.Note("joining needs --accept, because of the warnings about %s", human.List(terms))
	}
	if o.DryRun {
		return u.Report(j.report)
	}
	if err := j.accept(); err != nil {
		return err
	}
	u.Say("%s has joined edition %d. Compare this full fingerprint with the members directly, once they have joined:",
		p.Name, edition(v))
	u.Say("%s", v.Digest())
	if j.party.Monthly != nil {
		if err := j.createMonthlyFiles(ctx); err != nil {
			return err
		}
	}
	return u.Report(j.report)
}

// joiner holds a party's state while it reviews and accepts an invitation.
type joiner struct {
	*ui.UI
	file       string // path of the party's configuration file
	party      *config.Party
	invitation *config.Invitation
	former     []config.Public // earlier identities that the party confirms were its own
	brief      bool            // whether review omits the list of settings
	role       config.Role
	report     joinReport
}

// joinReport is the --json output of invite and join.
type joinReport struct {
	Fingerprint string   `json:"fingerprint"`
	Members     []string `json:"members"`
	Changes     []string `json:"changes"`
	Config      string   `json:"config"`
	Invitation  string   `json:"invitation,omitempty"` // path of the file to send to the parties

	Digest     string                    `json:"digest"`
	Thresholds []config.MonthlyThreshold `json:"thresholds"`
	Absences   []config.MonthlyAbsence   `json:"absences"`
	Ceilings   []config.MonthlyCeilings  `json:"ceilings"`
	Warnings   []config.TermWarning      `json:"warnings"`
}

// termsToAccept returns the distinct terms of the warnings that need --accept.
func (r joinReport) termsToAccept() (terms []string) {
	for _, w := range r.Warnings {
		if w.NeedsAccept && !slices.Contains(terms, w.Term) {
			terms = append(terms, w.Term)
		}
	}
	return terms
}

// review returns an error if the party must reject the invitation. Otherwise it fills in j.report
// and prints the main terms, the changes, and warnings about weakened safeguards.
func (j *joiner) review(ctx context.Context) error {
	changes, err := j.invitation.Changes(j.party.Invitation)
	if err != nil {
		return err
	}
	// Omit the warnings about the NATS environment: no connection follows, and the invitation may
	// change which settings apply.
	id, err := client.Hooks{Passphrase: j.Hooks(zerolog.Nop()).Passphrase}.ReadIdentity(ctx, j.party)
	if err != nil {
		return err
	}
	defer id.Wipe()
	if id.Name != j.party.Name {
		return fmt.Errorf("%s is the identity of %s, not of %s: name the right file in %s",
			j.party.Identity, id.Name, j.party.Name, j.file)
	}
	v := j.invitation
	review := config.Review{Self: id.Public(), Former: j.former, Accepted: j.party.Invitation, Now: time.Now()}
	if review.Forgotten, err = j.party.Forgotten(); err != nil {
		j.Warn("cannot check for months deleted by riskprop forget: %v", err)
	}
	warnings, err := review.Check(v)
	if err != nil {
		return err
	}
	j.role = id.Role
	j.report = joinReport{Fingerprint: v.Fingerprint(), Digest: v.Digest(), Members: v.Consortium().Roster().Names(),
		Changes: append([]string{}, changes...), Thresholds: v.Thresholds(), Warnings: warnings, Config: j.file,
		Absences: v.Absences(), Ceilings: v.Ceilings()}
	if changes == nil {
		changes = []string{"Nothing changes."}
	}
	if j.brief {
		changes = withoutSettings(changes)
	}
	sayTerms(j.UI, v, j.party.Invitation)
	j.Text(strings.Join(changes, "\n") + "\n")
	warnOfSimilarNames(j.UI, j.report.Members)
	for _, w := range warnings {
		j.Warn("%s, %s", w.Phrase(), w.Detail)
	}
	if cause, remedy := client.UpgradeNotice(v, review.Now); cause != "" {
		j.Warn("%s: %s", cause, remedy)
	}
	if own := j.party.Monthly; own != nil && !own.Learn && v.Learns() {
		j.Note("The method neighbourhood works best with a model of your past reports: to train one, set learn: true "+
			"and reports: hidden under monthly in %s. Until then, the initial scores come from the mapping.", j.file)
	}
	return nil
}

// withoutSettings returns the warnings among the lines from [config.Invitation.Changes], followed
// by a note on how to see the other lines.
func withoutSettings(changes []string) []string {
	isSetting := func(line string) bool { return !strings.HasPrefix(line, config.ChangeWarning) }
	warnings := slices.DeleteFunc(changes, isSetting)
	return append(warnings, "The invitation file has every setting, and riskprop join shows them to each party.")
}

// acceptedFile is the party's verified copy of the invitation. It is named differently from the
// file that the operator sends, so that saving an unverified attachment does not overwrite it.
const acceptedFile = "accepted-invitation.txt"

// accept stores the invitation. If this is the party's first invitation, accept also rewrites the
// configuration file to refer to the stored copy.
func (j *joiner) accept() error {
	if j.party.Invitation != nil {
		return replaceFile(j.party.Consortium, j.invitation.Marshal())
	}
	old, err := disk.ReadText(j.file)
	if err != nil {
		return err
	}
	if err := replaceFile(filepath.Join(filepath.Dir(j.file), acceptedFile), j.invitation.Marshal()); err != nil {
		return err
	}
	text, removed := j.rewriteConfig(disk.DecodeUTF16(old))
	if j.party, err = config.ParseParty(j.file, text); err != nil {
		return fmt.Errorf("cannot update the configuration: put each key on its own line (%w)", err)
	}
	if removed != nil {
		j.Warn("the invitation replaces these lines of %s:\n%s", j.file, bytes.TrimSpace(removed))
	}
	return replaceFile(j.file, text)
}

//go:embed joined.yaml.tmpl
var joinedTemplate string

// supersededEntries matches the configuration entries that an invitation replaces, including their
// continuation lines. It also matches the comment from config.yaml.tmpl that tells the user to
// change the lines marked EDIT.
var supersededEntries = regexp.MustCompile(
	`(?m)^(?:consortium|servers|shared_account|allow_non_tls|ca|log|session|data) *:` +
		`.*\n(?:(?:(?:#.*|\r?)\n)*[-\] \t].*\n)*|^#.* marked EDIT\b.*\n`)

// rewriteConfig updates the text of a configuration file to use the invitation. It returns the new
// text, and the removed lines that differ from the defaults of "riskprop init".
func (j *joiner) rewriteConfig(old []byte) (text, removed []byte) {
	defaults := string(IdentityOptions{Name: config.Name(j.party.Name), Role: string(j.role)}.configText())
	keepsData := strings.Contains(j.party.Data, "MONTH")
	text = supersededEntries.ReplaceAllFunc(append(bytes.TrimRight(old, "\n"), '\n'), func(entry []byte) []byte {
		if keepsData && bytes.HasPrefix(entry, []byte("data")) {
			return entry
		}
		if !strings.Contains(defaults, "\n"+strings.ReplaceAll(string(entry), "\r", "")) {
			removed = append(removed, entry...)
		}
		return nil
	})
	added := bytes.NewBuffer(text)
	// The error is ignored because the template is fixed and writes to a bytes.Buffer cannot fail.
	_ = template.Must(template.New("").Parse(joinedTemplate)).Execute(added, struct {
		*config.Party
		Accepted                 string
		Member, KeepsData, Learn bool
	}{j.party, acceptedFile, j.role == config.Member, keepsData, j.invitation.Learns()})
	return added.Bytes(), removed
}

// createMonthlyFiles creates the exports folder and labels file for the monthly command, if
// missing. It also drafts a mapping if there is none and an export is available.
func (j *joiner) createMonthlyFiles(ctx context.Context) error {
	m := j.party.Monthly
	if err := disk.MakeFolder(m.Exports); err != nil {
		return err
	}
	if err := disk.Create(m.Labels, []byte("id,label,date\n"), disk.Secret); err != nil &&
		!errors.Is(err, fs.ErrExist) {
		return err
	}
	if disk.CheckNew(m.Mapping) != nil {
		return nil
	}
	entries, _ := os.ReadDir(m.Exports) // an unreadable folder is treated as empty
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return !dates.IsMonth(e.Name()) })
	if len(entries) == 0 {
		j.Say("Put a month's export into a folder such as %s, and run this command again to draft %s.",
			filepath.Join(m.Exports, dates.LastMonth(time.Now())), m.Mapping)
		return nil
	}
	const history = 13 // months that the monthly command reads: one plus up to 12 earlier ones
	var months []string
	for _, entry := range slices.Backward(entries[max(0, len(entries)-history):]) {
		dir := filepath.Join(m.Exports, entry.Name())
		// Skip months without export files, but always include the newest month so that
		// draftMapping reports any problem with it.
		if files, _ := export.List(dir); files != nil || months == nil {
			months = append(months, dir)
		}
	}
	from := months[0]
	draft, err := j.draftMapping(ctx, from)
	if err != nil {
		j.Warn("%s was not drafted: correct the export and run join again, or write it as docs/data.md describes",
			m.Mapping)
		return nil
	}
	// Draft again with the earlier months, which may have other layouts or rare rows such as
	// reversals.
	if len(months) > 1 {
		all, err := j.draftMapping(ctx, months...)
		if err != nil {
			j.Warn("the draft may not cover the layouts of earlier months")
		} else {
			draft, from = all, m.Exports
		}
	}
	draft = periodAllLine.ReplaceAll(draft, []byte("  period: month"))
	draft = j.withoutRates(draft, filepath.Base(months[0]))
	j.Say("Drafted %s from %s. Check its lines marked UNSURE, then run riskprop monthly --dry-run.", m.Mapping, from)
	return disk.Create(m.Mapping, redundantMappingLines.ReplaceAll(draft, nil), disk.Secret)
}

// draftMapping drafts a mapping from exports in a child process. This process has held the secret
// identity in memory, so it must not parse exports itself.
func (j *joiner) draftMapping(ctx context.Context, exports ...string) ([]byte, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	args := append([]string{"prepare", "--suggest", "--quiet", "--bank=" + j.party.Name, "--"}, exports...)
	child := exec.CommandContext(ctx, program, args...)
	child.Stderr = j.Logs()
	return child.Output()
}

// redundantMappingLines matches the banks, time zone, start and end in a draft mapping. These
// settings are unnecessary because the invitation and the month being run determine them.
var redundantMappingLines = regexp.MustCompile(
	`(?m)^(?:  # (?:start|end|zone|UNSURE: add start).*\n|(?:# )?banks:.*\n(?:  .*\n)*)`)

// periodAllLine matches "period: all" in a mapping drafted from several months. That line must be
// replaced, because the monthly command reads one month at a time.
var periodAllLine = regexp.MustCompile(`(?m)^  period: all\b.*`)

var draftedRates = regexp.MustCompile(`(?m)^rates:.*\n(?:  .*\n)*`)

// withoutRates removes the exchange rates from draft if the invitation provides rates for month.
func (j *joiner) withoutRates(draft []byte, month string) []byte {
	agreed := config.Map{Time: config.Time{Layout: "YYYY-MM-DD"}}
	if err := j.invitation.Complete(&agreed, j.party.Name, month); err != nil || agreed.Base == "" {
		return draft
	}
	return draftedRates.ReplaceAll(draft, []byte("# Amounts are converted at the rates of the invitation.\n"))
}

// edition returns v's edition number, as shown by the status and monthly commands.
func edition(v *config.Invitation) int {
	terms, _ := v.Terms("last") // "last" is a valid month, and Edition does not depend on the month
	return terms.Edition
}
