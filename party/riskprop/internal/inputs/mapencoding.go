package inputs

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"riskprop/party/config"
)

// frozenFields lists the fields that the structs of a mapping had in release 0.3.0. Stored digests
// depend on these names and their order, so do not add to them.
var frozenFields = map[reflect.Type]string{
	reflect.TypeFor[config.Map](): "Delimiter Decimal Encoding Sheet Header Missing Transactions Accounts Negative " +
		"Debits Credits Only Skip Reversals Time Rates Banks StripZeros CashIn CashOut CashFromSource ScoreConstant",
	reflect.TypeFor[config.TransactionColumns](): "Source SourceBank Destination DestinationBank Amount Currency " +
		"Time Kind Label Account Counterparty CounterpartyBank Debit Credit Direction TimeOfDay Count",
	reflect.TypeFor[config.AccountColumns](): "ID Bank Score OwnFunds Business Label",
	reflect.TypeFor[config.Condition]():      "Column Values",
	reflect.TypeFor[config.Time]():           "Layout Unit Days Start End Margin Zone ExportZone InFileName",
}

// encodeMapping encodes m for the export digest. Fields outside frozenFields are encoded only when
// non-zero, so the zero value of a new field must select its default behaviour.
func encodeMapping(m *config.Map) []byte {
	text := stableJSON(reflect.ValueOf(m))
	for _, s := range m.Sources {
		text = fmt.Appendln(text, s.Time.Zone, s.Time.ExportZone)
	}
	return fmt.Appendln(text, m.Time.Zone, m.Time.ExportZone) // appended because time zones marshal to {}
}

// stableJSON is like json.Marshal, but writes only the stableFields of each struct.
func stableJSON(v reflect.Value) []byte {
	_, custom := reflect.TypeAssert[json.Marshaler](v)
	var items [][]byte
	switch kind := v.Kind(); {
	case kind == reflect.Pointer && !v.IsNil():
		return stableJSON(v.Elem())
	case kind == reflect.Struct && !custom:
		for _, name := range stableFields(v, strings.Fields(frozenFields[v.Type()])) {
			items = append(items, fmt.Appendf(nil, "%q:%s", name, stableJSON(v.FieldByName(name))))
		}
		return fmt.Appendf(nil, "{%s}", bytes.Join(items, []byte(",")))
	case kind == reflect.Slice && !v.IsNil():
		for _, item := range v.Seq2() {
			items = append(items, stableJSON(item))
		}
		return fmt.Appendf(nil, "[%s]", bytes.Join(items, []byte(",")))
	case kind == reflect.Map && !v.IsNil():
		entries := make(map[string]json.RawMessage)
		for key, item := range v.Seq2() {
			entries[fmt.Sprint(key)] = stableJSON(item)
		}
		v = reflect.ValueOf(entries)
	}
	text, _ := json.Marshal(v.Interface()) // TestEveryMappingFieldIsEncoded catches unsupported types
	return text
}

// stableFields returns frozen followed by the sorted names of v's other non-zero exported fields.
func stableFields(v reflect.Value, frozen []string) []string {
	var added []string
	for field, value := range v.Fields() {
		if field.IsExported() && !value.IsZero() && !slices.Contains(frozen, field.Name) {
			added = append(added, field.Name)
		}
	}
	slices.Sort(added)
	return slices.Concat(frozen, added)
}
