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

// maxText is the maximum size of a value in bytes. The longest values are the numbers in
// cryptographic keys.
const maxText = 8192

// document is a YAML file being parsed. It records the first error, so callers can read many fields
// and check for an error once at the end.
type document struct {
	file       string
	secret     bool   // errors must not quote the file's keys or values
	limits     limits // parser limits; the zero value means fileLimits
	maxVersion uint8  // highest supported file version; 0 means fileVersion
	month      string // if set, replaces the placeholder in the values of monthKeys
	err        error
	lines
}

// yamlMap is a YAML mapping with typed accessors for its fields. After an error, the accessors
// return zero or unvalidated values.
type yamlMap struct {
	doc    *document
	prefix string // prepended to field names in errors, such as "members[2]."
	token  *token.Token
	fields map[string]ast.Node
}

// mapping converts node to a mapping, allowing only the given keys, or any if keys is nil.
func (d *document) mapping(name string, node ast.Node, keys []string) *yamlMap {
	m := &yamlMap{doc: d, token: node.GetToken(), fields: map[string]ast.Node{}}
	if name != "" {
		m.prefix = name + "."
	}
	for _, entry := range entries(node) {
		key, _ := scalarText(entry.Key)
		at := entry.Key.GetToken()
		unknown := keys != nil && !slices.Contains(keys, key)
		switch _, twice := m.fields[key]; {
		case unknown && d.secret:
			d.fail(at, "this key is unknown: valid keys are "+strings.Join(keys, ", "))
		case unknown:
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

// entries returns the key-value pairs of node, or nil if it is not a mapping.
func entries(node ast.Node) []*ast.MappingValueNode {
	switch node := node.(type) {
	case *ast.MappingNode:
		return node.Values
	case *ast.MappingValueNode:
		return []*ast.MappingValueNode{node}
	}
	return nil
}

// scalarText returns the text of a scalar as written. It returns false for null and non-scalar
// nodes.
func scalarText(node ast.Node) (string, bool) {
	switch node := node.(type) {
	case *ast.StringNode:
		return node.Value, true
	case *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode, *ast.InfinityNode, *ast.NanNode:
		return node.GetToken().Value, true
	}
	return "", false
}

// fail records an error at the given token, unless one is already recorded.
func (d *document) fail(at *token.Token, why string) {
	if d.err == nil {
		d.err = errorAt(d.file, at, why)
	}
}

// has reports whether the field is present.
func (m *yamlMap) has(key string) bool { return m.fields[key] != nil }

// require reports whether the field is present, and records an error if not.
func (m *yamlMap) require(key string) bool {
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

// requireOr records an error that ends with remedy if the top-level field key is missing.
func (m *yamlMap) requireOr(key, remedy string) {
	if m.doc.err == nil && !m.require(key) {
		m.doc.err = fmt.Errorf("%w: %s", m.doc.err, remedy)
	}
}

// refuse records an error explaining why the field is invalid.
func (m *yamlMap) refuse(key, why string) {
	if m.require(key) { // an absent field is reported as missing instead
		m.doc.fail(m.fields[key].GetToken(), m.prefix+key+": "+why)
	}
}

// forbid records an error with the message why if any of the given keys is present.
func (m *yamlMap) forbid(why string, keys ...string) {
	for _, key := range keys {
		if m.has(key) {
			m.refuse(key, why)
		}
	}
}

// check records err, if non-nil, as an error in the field named key. Secret files get a generic
// message, since err may quote the value.
func (m *yamlMap) check(key string, err error) {
	switch {
	case err == nil:
	case m.doc.secret:
		m.refuse(key, "this value is not valid")
	default:
		m.refuse(key, err.Error())
	}
}

// text returns a required field as a single-line string.
func (m *yamlMap) text(key string) string {
	if !m.require(key) {
		return ""
	}
	text := m.scalar(key, m.fields[key])
	if m.doc.month != "" && slices.Contains(monthKeys, m.prefix+key) {
		return strings.ReplaceAll(text, monthPlaceholder, m.doc.month)
	}
	return text
}

// scalar validates and returns the text of node. key names the field in errors.
func (m *yamlMap) scalar(key string, node ast.Node) string {
	text, ok := scalarText(node)
	why := ""
	switch _, null := node.(*ast.NullNode); {
	case null:
		why = "the value is missing: write one, or remove the line"
	case entries(node) != nil: // in a list inside braces, the YAML library splits even at the colon of a port
		why = "this must be a single value: if it contains a colon, put it in quotes"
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

// textOr is like text, but returns fallback if the field is missing.
func (m *yamlMap) textOr(key, fallback string) string {
	if !m.has(key) {
		return fallback
	}
	return m.text(key)
}

// choice returns a field that must be one of values. The default is values[0].
func (m *yamlMap) choice(key string, values ...string) string {
	text := m.textOr(key, values[0])
	if !slices.Contains(values, text) {
		m.refuse(key, "choose one of "+strings.Join(values, ", "))
	}
	return text
}

// flag parses a boolean field, which defaults to false.
func (m *yamlMap) flag(key string) bool { return m.choice(key, "false", "true") == "true" }

// name parses a field as a party name.
func (m *yamlMap) name(key string) string {
	name := m.text(key)
	m.check(key, schema.ValidateName(name))
	return name
}

// session parses a field as a session ID.
func (m *yamlMap) session(key string) string {
	id := m.text(key)
	m.check(key, schema.ValidateSession(id))
	return id
}

// count parses a field as an integer from 0 to limit.
func (m *yamlMap) count(key string, limit uint64) uint64 {
	text := m.text(key)
	number, err := strconv.ParseUint(text, 10, 64)
	if err != nil || number > limit || strconv.FormatUint(number, 10) != text {
		m.refuse(key, fmt.Sprintf("this must be a whole number from 0 to %d, written in digits only "+
			"and without leading zeros", limit))
	}
	return number
}

// hex32 parses a field as 64 lower-case hexadecimal digits.
func (m *yamlMap) hex32(key string) (value Hex32) {
	text := m.text(key)
	n, err := hex.Decode(value[:], []byte(text[:min(len(text), 2*len(value))]))
	if err != nil || n != len(value) || value.String() != text {
		m.refuse(key, "this must be 64 lower-case hexadecimal digits")
		return Hex32{}
	}
	return value
}

// number parses a field as a big integer in hexadecimal.
func (m *yamlMap) number(key string) *big.Int {
	number, err := parseNumber(m.text(key))
	if err != nil {
		m.refuse(key, err.Error())
	}
	return number
}

// numbers parses a field as a list of 1 to limit hexadecimal integers.
func (m *yamlMap) numbers(key string, limit int) []*big.Int {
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

// instant parses a field as an RFC 3339 time, with optional seconds, and returns it in UTC.
func (m *yamlMap) instant(key string) time.Time {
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

// duration parses a field as a duration from 0 to limit.
func (m *yamlMap) duration(key string, limit time.Duration) time.Duration {
	text := m.text(key)
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 || d > limit {
		m.refuse(key, fmt.Sprintf("this must be a duration such as 90s or 1m, at most %v", limit))
	}
	return d
}

// nodes returns the elements of a list field, whose length must be 1 to limit.
func (m *yamlMap) nodes(key string, limit int) []ast.Node {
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

// texts parses a field as a list of 1 to limit strings, checking each with validate.
func (m *yamlMap) texts(key string, limit int, validate func(string) error) []string {
	var texts []string
	for i, node := range m.nodes(key, limit) {
		element := fmt.Sprintf("%s[%d]", key, i)
		text := m.scalar(element, node)
		if m.doc.err == nil {
			if err := validate(text); err != nil {
				m.doc.fail(node.GetToken(), m.prefix+element+": "+err.Error())
			}
		}
		texts = append(texts, text)
	}
	return texts
}

// mapping parses a field as a nested mapping, allowing only the given keys, or any if keys is nil.
func (m *yamlMap) mapping(key string, keys ...string) *yamlMap {
	if !m.require(key) {
		return &yamlMap{doc: m.doc}
	}
	return m.doc.mapping(m.prefix+key, m.fields[key], keys)
}

// mappings parses a field as a list of 1 to limit mappings, allowing only the given keys.
func (m *yamlMap) mappings(key string, limit int, keys ...string) []*yamlMap {
	var all []*yamlMap
	for i, node := range m.nodes(key, limit) {
		all = append(all, m.doc.mapping(fmt.Sprintf("%s%s[%d]", m.prefix, key, i), node, keys))
	}
	return all
}

// verdict returns the first error recorded while parsing. If there is none, it returns err prefixed
// with the file name, or nil if err is nil. For a secret file, callers must pass nil, since an
// error could quote a value.
func (m *yamlMap) verdict(err error) error {
	switch {
	case m.doc.err != nil:
		return cmp.Or(m.doc.joined, m.doc.err) // joined lines are the likely cause
	case err != nil:
		return fmt.Errorf("%s: %w", m.doc.file, err)
	}
	return nil
}
