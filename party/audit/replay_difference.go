package audit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
	"slices"
	"strconv"

	"riskprop/bus"
	"riskprop/crypto/fixed"
	"riskprop/party"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
	"riskprop/party/node"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// dataDifference describes the first difference between the member's current data and the data it
// used in s, or returns "". It relies on the sealed messages that the member sent to itself: a data
// digest and edge tags in the first round, and its initial scores later. The own parameter holds
// the first-round message, recomputed from the current data.
func (b *bank) dataDifference(ctx context.Context, log bus.Log, s *session.Description, l *ledger.Ledger,
	own []bus.Record) (string, error) {
	keys, err := b.sessionKeys(s, [32]byte{}) // sealing keys do not depend on the input digest
	if err != nil {
		return "", err
	}
	then, err := b.ownMessage(ctx, log, keys, s, 0)
	if err != nil {
		return "", err
	}
	var now []byte
	self, _ := s.Roster.Index(b.name)
	for _, r := range own {
		slot, err := schema.ParseSubject(r.Subject)
		if err != nil {
			return "", err
		}
		part, err := keys.Open(self, slot, schema.InitialTranscript(s.Proto, s.ID, s.Roster), r.Data)
		if err != nil {
			return "", err
		}
		now = append(now, part.Data...)
	}
	if bytes.Equal(now, then) {
		return "", nil
	}
	if change, edge := propagate.CompareEdges(l, now, then); change != propagate.Unchanged {
		return b.describeEdge(change, edge, l.Rules)
	}
	round, err := s.EncryptionRound(ctx, log)
	if err != nil {
		return "", err
	}
	scores, err := b.ownMessage(ctx, log, keys, s, round)
	if errors.Is(err, bus.ErrNone) || (err == nil && len(scores) == 0) {
		return "the log has no scores from the bank, so the difference cannot be located", nil
	}
	if err != nil {
		return "", err
	}
	return b.accountDifference(ctx, log, s, l, now, scores)
}

// sessionKeys returns the member's keys at the beginning of a session.
func (b *bank) sessionKeys(s *session.Description, input [32]byte) (party.SessionKeys, error) {
	if b.grant != nil {
		return b.grant.Keys, nil
	}
	if s.Propagate.OwnKey() {
		return party.NewHybridKeys(b.member, s.Session, input)
	}
	return party.NewSessionKeys(b.member, s.Session, input)
}

// ownMessage reads and decrypts the message that the member sent to itself in round.
func (b *bank) ownMessage(ctx context.Context, log bus.Log, keys party.SessionKeys, s *session.Description,
	round int) ([]byte, error) {
	event, err := node.ReadHead(ctx, log, s.Roster, s.HeadSlot(round, b.name))
	if err != nil {
		return nil, err
	}
	var message []byte
	for slot := range event.Listed() {
		if slot.To != b.name {
			continue
		}
		raw, err := log.Get(ctx, slot.Subject())
		if err != nil {
			return nil, err
		}
		part, err := keys.Open(event.Sender, slot, event.Head.Transcript, raw)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", slot.Subject(), err)
		}
		message = append(message, part.Data...)
	}
	return message, nil
}

// describeEdge describes the transactions that changed since the session, with their location if
// known.
func (b *bank) describeEdge(change propagate.Change, edge ledger.Edge, rules ledger.Rules) (string, error) {
	if change == propagate.Removed && rules.Reconcile {
		return store.TransactionsFile + " or " + store.MarginFile +
			": some payments with other banks have been removed since the session", nil
	}
	if change == propagate.Removed {
		return store.TransactionsFile + ": some transactions with other banks have been removed since the session", nil
	}
	if edge.Amount.IsZero() {
		return fmt.Sprintf("%s: the payment from %.40q at %s to %.40q at %s "+
			"has been added or changed since the session",
			store.MarginFile, edge.Source.ID, edge.Source.Bank, edge.Destination.ID, edge.Destination.Bank), nil
	}
	where, err := b.lineOf(store.TransactionsFile, map[string]string{
		"id_source": edge.Source.ID, "bank_source": edge.Source.Bank,
		"id_destination": edge.Destination.ID, "bank_destination": edge.Destination.Bank,
		"period": strconv.Itoa(edge.Period),
	})
	text := fmt.Sprintf("%s: what %.40q at %s paid to %.40q at %s in period %d ", where,
		edge.Source.ID, edge.Source.Bank, edge.Destination.ID, edge.Destination.Bank, edge.Period)
	if change == propagate.Altered {
		return text + "had a different total in the session", err
	}
	return text + "has been added since the session", err
}

// accountDifference describes how the member's accounts have changed since the session. It uses two
// of the member's messages to itself: tags is the first-round message, recomputed from the current
// data, and own holds the initial scores from the log.
func (b *bank) accountDifference(ctx context.Context, log bus.Log, s *session.Description, l *ledger.Ledger,
	tags, own []byte) (string, error) {
	key, err := b.public.key(ctx, s.KeySession())
	if err != nil {
		return "", err
	}
	bits := int(s.Propagate.ScoreBits)
	then := initialScores(s.Propagate, key, own)
	if len(then) != len(l.Accounts) {
		return fmt.Sprintf("%s has %d accounts, but had %d in the session",
			store.AccountsFile, len(l.Accounts), len(then)), nil
	}
	if s.Propagate.Neighbourhood {
		matching, err := b.rematch(ctx, log, s, key, l, tags)
		if err != nil {
			return "", err
		}
		return b.scaledDifference(l, matching, then, bits)
	}
	for i, account := range l.Accounts {
		if then[i].Cmp(fixed.Score(account.Sent(), bits)) == 0 {
			continue
		}
		where, err := b.lineOf(store.AccountsFile, map[string]string{"id": account.ID})
		return fmt.Sprintf("%s: the score of %.40q is %v, but was %.9f in the session",
			where, account.ID, account.Sent(), fixed.Float(then[i], bits)), err
	}
	leftOut := ""
	if s.Propagate.MinAmount > 0 {
		leftOut = "that is excluded, "
	}
	return "an account's id or own funds, a score's last digits or private part, or a transaction " + leftOut +
		"within the bank or from a non-participating bank has changed since the session; " +
		"the log does not show which", nil
}

// initialScores decodes the initial scores that a member sent to itself. See PROTOCOL.md, section
// 3.2.
func initialScores(m schema.PropagateManifest, key *keygen.Done, own []byte) (scores []*big.Int) {
	if !schema.VersionFeatures(m.Version).PlainInitial {
		return propagate.InitialScores(key.Key, own)
	}
	for score := range slices.Chunk(own, 8) {
		scores = append(scores, new(big.Int).SetBytes(score))
	}
	return scores
}

// lineOf returns "path:line" for the first row of the named data file that matches values, or just
// the path if none does. values is keyed by column name; columns missing from the file are ignored.
func (b *bank) lineOf(name string, values map[string]string) (string, error) {
	if b.readData != nil {
		return "ReadData", nil
	}
	input, err := config.ReadBank(b.folder)
	if err != nil {
		return "", err
	}
	file, key := input.Accounts, "id"
	if name == store.TransactionsFile {
		file, key = input.Transactions, "id_destination"
	}
	path, _ := file.Open()
	rows, err := openTable(file, key)
	if err != nil {
		return path, nil
	}
	wanted := make(map[int]string) // expected values by column index
	for column, value := range values {
		if at := tabular.Column(rows.Header, column); at >= 0 {
			wanted[at] = value
		}
	}
	period := tabular.Column(rows.Header, "period")
	matches := func(at int, value string) bool {
		cell := rows.Row[at]
		sameText := cell == value || ledger.NormalizeID(cell) == value
		return sameText || (at == period && sameValue(cell, value))
	}
	for err := rows.Next(); err != io.EOF; err = rows.Next() {
		same := err == nil
		for at, value := range wanted {
			same = same && matches(at, value)
		}
		if same {
			return fmt.Sprintf("%s:%d", path, rows.Line), nil
		}
	}
	return path, nil
}
