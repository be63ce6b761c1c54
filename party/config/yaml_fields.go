package config

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"riskprop/schema"
)

// maxText is the largest number of bytes in a value. The longest values are the numbers of a key.
const maxText = 8192

// document is a file that is being parsed. It keeps the first error, so that the methods of its
// mappings can be called one after another, and the error checked once at the end.
type document struct {
	file   string
	secret bool   // no error may contain a value or a key of the file
	limits limits // zero: fileLimits
	newest uint8  // the highest version of this kind of file; 0 means fileVersion
	err    error
}

// mapping is a mapping in a document. Its methods return the fields. If there is an error, they
// return zero values or unchecked ones.
type mapping struct {
	doc    *document
	prefix string // before the names of its fields in errors, such as "members[2]."
	token  *token.Token
	fields map[string]ast.Node
}

// parse returns the mapping at the top of a file. It may have only the given keys, and version,
// which must be 1.
func parse(file string, data []byte, keys ...string) *mapping {
	return open(&document{file: file}, data, keys)
}

// parseSecret is parse for a file whose content must not appear in errors.
func parseSecret(file string, data []byte, keys ...string) *mapping {
	return open(&document{file: file, secret: true}, data, keys)
}

func open(doc *document, data []byte, keys []string) *mapping {
	top, err := parseYAML(doc.file, data, cmp.Or(doc.limits, fileLimits))
	if err == nil {
		err = checkKind(doc.file, top, keys)
	} else {
		err = withCause(err, data)
	}
	if err != nil {
		doc.err = err
		return &mapping{doc: doc}
	}
	m := doc.mapping("", top, append([]string{"version"}, keys...))
	other := doc.err // if the version is another one, that is the error to report
	doc.err = nil
	switch version := int(m.count("version", 1<<31-1)); {
	case doc.err != nil || version == fileVersion:
	case doc.newest == 0:
		m.refuse("version", fmt.Sprintf("%d is not supported: this release reads version %d", version, fileVersion))
	case version < fileVersion || version > int(doc.newest):
		m.refuse("version", fmt.Sprintf("%d is not supported: this release reads versions %d to %d",
			version, fileVersion, doc.newest))
	}
	if other != nil && (doc.err == nil || !m.has("version")) {
		doc.err = other
	}
	return m
}

// mapping returns a node as a mapping, which may have only the given keys.
func (d *document) mapping(name string, node ast.Node, keys []string) *mapping {
	m := &mapping{doc: d, token: node.GetToken(), fields: map[string]ast.Node{}}
	if name != "" {
		m.prefix = name + "."
	}
	for _, entry := range entries(node) {
		key, _ := plain(entry.Key)
		at := entry.Key.GetToken()
		switch _, twice := m.fields[key]; {
		case !slices.Contains(keys, key) && d.secret:
			d.fail(at, "this key is unknown: valid keys are "+strings.Join(keys, ", "))
		case !slices.Contains(keys, key):
			d.fail(at, fmt.Sprintf("%s%.40s is unknown: valid keys are %s",
				m.prefix, schema.Printable(key), strings.Join(keys, ", ")))
		case twice:
			d.fail(at, m.prefix+key+" appears twice: remove one")
		}
		m.fields[key] = entry.Value
	}
	if len(m.fields) == 0 {
		d.fail(m.token, cmp.Or(name, "the file")+" must be a mapping with the keys "+strings.Join(keys, ", "))
	}
	return m
}

// entries returns the pairs of a mapping. Other nodes have none.
func entries(node ast.Node) []*ast.MappingValueNode {
	switch node := node.(type) {
	case *ast.MappingNode:
		return node.Values
	case *ast.MappingValueNode:
		return []*ast.MappingValueNode{node}
	}
	return nil
}

// plain returns the text of a scalar as it is written. It returns false for null and for other
// nodes.
func plain(node ast.Node) (string, bool) {
	switch node := node.(type) {
	case *ast.StringNode:
		return node.Value, true
	case *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode, *ast.InfinityNode, *ast.NanNode:
		return node.GetToken().Value, true
	}
	return "", false
}

// fail keeps an error with its place, if it is the first.
func (d *document) fail(at *token.Token, why string) {
	if d.err == nil {
		d.err = errorAt(d.file, at, why)
	}
}

// has reports whether there is a field.
func (m *mapping) has(key string) bool { return m.fields[key] != nil }

// require reports whether a field is there. If it is not, that is an error.
func (m *mapping) require(key string) bool {
	switch {
	case m.has(key):
		return true
	case m.doc.err != nil:
	case m.prefix == "":
		m.doc.err = fmt.Errorf("%s: %s is missing", m.doc.file, key)
	default:
		m.doc.fail(m.token, m.prefix+key+" is missing")
	}
	return false
}

// refuse reports what is wrong with a field.
func (m *mapping) refuse(key, why string) {
	if m.require(key) { // otherwise its default or zero value was refused
		m.doc.fail(m.fields[key].GetToken(), m.prefix+key+": "+why)
	}
}

// exclude refuses each of some fields that is there.
func (m *mapping) exclude(why string, keys ...string) {
	for _, key := range keys {
		if m.has(key) {
			m.refuse(key, why)
		}
	}
}

// check refuses a field if err is not nil. The text of err may contain the value, so it is left out
// if the file is secret.
func (m *mapping) check(key string, err error) {
	switch {
	case err == nil:
	case m.doc.secret:
		m.refuse(key, "this value is not valid")
	default:
		m.refuse(key, err.Error())
	}
}

// text is a required field with a text of one line.
func (m *mapping) text(key string) string {
	if !m.require(key) {
		return ""
	}
	return m.scalar(key, m.fields[key])
}

// scalar returns the text of a node that belongs to a field.
func (m *mapping) scalar(key string, node ast.Node) string {
	text, ok := plain(node)
	why := ""
	switch _, null := node.(*ast.NullNode); {
	case null:
		why = "the value is missing: write one, or remove the line"
	case !ok:
		why = "this must be a single value"
	case text == "":
		why = "the value is empty"
	case len(text) > maxText:
		why = "the value is too long"
	case strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }):
		why = "the value contains invisible characters"
	default:
		return text
	}
	m.doc.fail(node.GetToken(), m.prefix+key+": "+why)
	return ""
}

// textOr is a field with a text that may be missing.
func (m *mapping) textOr(key, otherwise string) string {
	if !m.has(key) {
		return otherwise
	}
	return m.text(key)
}

// choice is a field with one of the given values. If it is missing, it has the first one.
func (m *mapping) choice(key string, values ...string) string {
	text := m.textOr(key, values[0])
	if !slices.Contains(values, text) {
		m.refuse(key, "choose one of "+strings.Join(values, ", "))
	}
	return text
}

// flag is a field with true or false. If it is missing, it is false.
func (m *mapping) flag(key string) bool { return m.choice(key, "false", "true") == "true" }

// name is a field with the name of a party.
func (m *mapping) name(key string) string {
	name := m.text(key)
	m.check(key, schema.ValidateName(name))
	return name
}

// session is a field with the id of a session.
func (m *mapping) session(key string) string {
	id := m.text(key)
	m.check(key, schema.ValidateSession(id))
	return id
}

// count is a field with a whole number from 0 to limit.
func (m *mapping) count(key string, limit uint64) uint64 {
	text := m.text(key)
	number, err := strconv.ParseUint(text, 10, 64)
	if err != nil || number > limit || strconv.FormatUint(number, 10) != text {
		m.refuse(key, fmt.Sprintf("this must be a whole number from 0 to %d, written in digits only "+
			"and without leading zeros", limit))
	}
	return number
}

// hex32 is a field with 64 hexadecimal digits.
func (m *mapping) hex32(key string) (value Hex32) {
	text := m.text(key)
	n, err := hex.Decode(value[:], []byte(text[:min(len(text), 2*len(value))]))
	if err != nil || n != len(value) || value.String() != text {
		m.refuse(key, "this must be 64 lower-case hexadecimal digits")
		return Hex32{}
	}
	return value
}

// number is a field with an integer of any size, in hexadecimal digits.
func (m *mapping) number(key string) *big.Int {
	number, err := parseNumber(m.text(key))
	if err != nil {
		m.refuse(key, err.Error())
	}
	return number
}

// numbers is a field with a list of 1 to limit such integers.
func (m *mapping) numbers(key string, limit int) []*big.Int {
	var numbers []*big.Int
	m.texts(key, limit, func(text string) error {
		number, err := parseNumber(text)
		numbers = append(numbers, number)
		return err
	})
	return numbers
}

func parseNumber(text string) (*big.Int, error) {
	number, ok := new(big.Int).SetString(text, 16)
	if !ok || number.Text(16) != text {
		return new(big.Int), errors.New("this must be a number in lower-case hexadecimal digits")
	}
	return number, nil
}

// instant is a field with a time.
func (m *mapping) instant(key string) time.Time {
	text := m.text(key)
	text = strings.Replace(text, " ", "T", 1)
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		at, err = time.Parse("2006-01-02T15:04Z07:00", text)
	}
	if err != nil || at.Nanosecond() != 0 || at.Unix() < 1 || at.Unix() > schema.MaxDeadline {
		m.refuse(key, "this must be a time with a zone and no fraction of a second, "+
			"such as 2026-12-31T18:00:00Z or 2026-12-31T19:00:00+01:00, "+
			"or up to 999 days after a month, such as 10d after MONTH in a template")
	}
	return at.UTC()
}

// duration is a field with a duration from 0 to limit.
func (m *mapping) duration(key string, limit time.Duration) time.Duration {
	text := m.text(key)
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 || d > limit {
		m.refuse(key, fmt.Sprintf("this must be a duration such as 90s or 1m, at most %v", limit))
	}
	return d
}

// nodes returns the elements of a field with a list of 1 to limit elements.
func (m *mapping) nodes(key string, limit int) []ast.Node {
	if !m.require(key) {
		return nil
	}
	list, ok := m.fields[key].(*ast.SequenceNode)
	switch {
	case !ok:
		m.refuse(key, "this must be a list")
		return nil
	case len(list.Values) < 1 || len(list.Values) > limit:
		m.refuse(key, fmt.Sprintf("the list has %d elements: it must have 1 to %d", len(list.Values), limit))
		return nil
	}
	return list.Values
}

// texts is a field with a list of texts. The function valid returns an error for a text that is not
// valid.
func (m *mapping) texts(key string, limit int, valid func(string) error) []string {
	var texts []string
	for i, node := range m.nodes(key, limit) {
		element := fmt.Sprintf("%s[%d]", key, i)
		text := m.scalar(element, node)
		if m.doc.err == nil {
			if err := valid(text); err != nil {
				m.doc.fail(node.GetToken(), m.prefix+element+": "+err.Error())
			}
		}
		texts = append(texts, text)
	}
	return texts
}

// mapping is a field with a mapping that has the given keys.
func (m *mapping) mapping(key string, keys ...string) *mapping {
	if !m.require(key) {
		return &mapping{doc: m.doc}
	}
	return m.doc.mapping(m.prefix+key, m.fields[key], keys)
}

// mappings is a field with a list of mappings that have the given keys.
func (m *mapping) mappings(key string, limit int, keys ...string) []*mapping {
	var all []*mapping
	for i, node := range m.nodes(key, limit) {
		all = append(all, m.doc.mapping(fmt.Sprintf("%s%s[%d]", m.prefix, key, i), node, keys))
	}
	return all
}

// verdict returns the first error of the document, or else err with the name of the file. For a
// secret file err must be nil, since its text could contain a value.
func (m *mapping) verdict(err error) error {
	switch {
	case m.doc.err != nil:
		return m.doc.err
	case err != nil:
		return fmt.Errorf("%s: %w", m.doc.file, err)
	}
	return nil
}
