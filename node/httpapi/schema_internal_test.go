package httpapi

import (
	"encoding"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"

	"hedgehog/data/backtest/chart"
	"hedgehog/data/backtest/compare"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/storage/auditlog"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/script"
	"hedgehog/strategy/script/output"
)

// schema describes the JSON of a Go type.
type schema struct {
	ref             string // name of the schema that has the rest
	kind            string // object, array, string and so on; empty: any value
	format, pattern string
	enum            list   // the allowed values; nil: all
	bounds          object // minimum, default and the like
	nullable        bool
	text            string
	items           *schema // of an array, or of an object without fields
	fields          []field
}

// field is a field of an object, a parameter in a URL, or a schema with its name.
type field struct {
	name     string
	required bool
	schema
}

// schemas makes schemas from Go types.
type schemas struct {
	named    []field                 // those with a name, in the order of their first use
	types    map[string]reflect.Type // their types
	comments comments
}

// names has the types whose schemas have another name, and the types without fields that have a schema of their own.
var names = map[reflect.Type]string{
	reflect.TypeFor[api.Gap]():           "HistoryGap",
	reflect.TypeFor[api.Coverage]():      "HistoryRange",
	reflect.TypeFor[decimal.Decimal]():   "Decimal",
	reflect.TypeFor[exchange.Units]():    "Decimal",
	reflect.TypeFor[exchange.Micros]():   "Micros",
	reflect.TypeFor[strategy.Duration](): "Duration",
	reflect.TypeFor[exchange.Side]():     "Side",
	reflect.TypeFor[exchange.Status]():   "OrderStatus",
	reflect.TypeFor[exchange.Source]():   "Source",
	reflect.TypeFor[strategy.Settings](): "Book",
	reflect.TypeFor[strategy.Order]():    "PositionOrder",
	reflect.TypeFor[portfolio.Record]():  "SignalRecord",

	reflect.TypeFor[auditlog.Change](): "AuditChange",
	reflect.TypeFor[auditlog.Field]():  "AuditField",

	reflect.TypeFor[chart.Candles]():    "ChartCandles",
	reflect.TypeFor[chart.Candle]():     "ChartCandle",
	reflect.TypeFor[chart.Indicator]():  "ChartIndicator",
	reflect.TypeFor[chart.Equity]():     "ChartEquity",
	reflect.TypeFor[chart.Trade]():      "ChartTrade",
	reflect.TypeFor[chart.Fill]():       "ChartFill",
	reflect.TypeFor[chart.Stop]():       "ChartStop",
	reflect.TypeFor[chart.Decision]():   "ChartDecision",
	reflect.TypeFor[chart.Value]():      "ChartValue",
	reflect.TypeFor[compare.Result]():   "Comparison",
	reflect.TypeFor[compare.Decision](): "ComparedOrder",
	reflect.TypeFor[script.Help]():      "ScriptHelp",
	reflect.TypeFor[output.Log]():       "ScriptLog",
}

// of returns the schema of a type, which refers to another one if that has a name.
func (s *schemas) of(t reflect.Type) schema {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t == reflect.TypeFor[strategy.Refusal]() { // its JSON is its message
		return schema{kind: "string"}
	}
	name := names[t]
	if name == "" && t.Kind() == reflect.Struct {
		name = t.Name()
	}
	if name == "" {
		return s.inline(t)
	}
	switch known := s.types[name]; {
	case known == nil:
		s.types[name] = t
		i := len(s.named)
		s.named = append(s.named, field{name: name})
		described := s.inline(t)
		if name != "Decimal" { // the comments of its types are for Go
			described.text = join(s.comments.ofType(t), described.text)
		}
		s.named[i].schema = described
	case known != t && names[known] != names[t]:
		s.comments.t.Errorf("the schemas of %s and %s have the same name: add one of them to names", known, t)
	}
	return schema{ref: name}
}

// inline returns the schema of a type without a reference to its own name.
func (s *schemas) inline(t reflect.Type) schema {
	switch {
	case names[t] == "Decimal":
		return schema{kind: "string", pattern: `^-?[0-9]+(\.[0-9]+)?$`, text: "An exact decimal number."}
	case t == reflect.TypeFor[chart.Numbers]():
		return schema{kind: "array", items: &schema{kind: "number", nullable: true}}
	case t == reflect.TypeFor[json.RawMessage](), t.Kind() == reflect.Interface:
		return schema{}
	case t.Kind() == reflect.String, t.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		values, text := s.comments.ofConstants(t)
		return schema{kind: "string", enum: values, text: text}
	}
	switch t.Kind() {
	case reflect.Bool:
		return schema{kind: "boolean"}
	case reflect.Float64:
		return schema{kind: "number"}
	case reflect.Slice:
		items := s.of(t.Elem())
		return schema{kind: "array", items: &items}
	case reflect.Map:
		items := s.of(t.Elem())
		return schema{kind: "object", items: &items}
	case reflect.Struct:
		return schema{kind: "object", fields: s.fields(t)}
	default:
		return schema{kind: "integer", format: "int64"}
	}
}

// fields returns the fields of a struct in JSON, or the parameters of a query.
func (s *schemas) fields(t reflect.Type) (all []field) {
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		parameter, inQuery := f.Tag.Lookup("query")
		var x field
		switch {
		case f.Anonymous:
			all = append(all, s.fields(f.Type)...)
			continue
		case name == "-", !f.IsExported():
			continue
		case inQuery:
			x = field{name: parameter, required: f.Tag.Get("needed") != "", schema: s.inline(f.Type)}
			if x.kind == "boolean" {
				x.bounds = object{{"default", false}}
			}
		default:
			x = field{name: name, required: !strings.HasPrefix(options, "omit"), schema: s.of(f.Type)}
			x.nullable = x.required && f.Type.Kind() == reflect.Pointer
		}
		x.bound(f)
		x.text = join(s.comments.ofField(t, f.Name), x.text)
		all = append(all, x)
	}
	return all
}

// bound adds what the tags of a field say about its values, in the words of JSON Schema.
func (s *schema) bound(f reflect.StructField) {
	value := func(text string) any {
		if n, err := strconv.Atoi(text); err == nil && s.kind != "string" {
			return n
		}
		return text
	}
	for _, word := range []string{"minItems", "minimum", "maximum", "default", "example"} {
		if text, ok := f.Tag.Lookup(word); ok {
			s.bounds = append(s.bounds, entry{word, value(text)})
		}
	}
	if values, ok := f.Tag.Lookup("enum"); ok {
		s.enum, s.text = nil, ""
		for text := range strings.SplitSeq(values, ",") {
			s.enum = append(s.enum, value(text))
		}
	}
	if s.bounds != nil && f.Type.Kind() == reflect.Int {
		s.format = "" // bounded numbers do not need 64 bits
	}
}

// yaml returns the schema as OpenAPI 3.0 writes it.
func (s schema) yaml() (o object) {
	switch ref := (object{{"$ref", "#/components/schemas/" + s.ref}}); {
	case s.ref == "":
		o = object{{"type", s.kind}, {"format", s.format}, {"pattern", s.pattern}, {"enum", s.enum}}
	case s.text == "" && !s.nullable:
		return ref
	default: // nothing can stand beside $ref
		o = object{{"allOf", list{ref}}}
	}
	if s.nullable {
		o = append(o, entry{"nullable", true})
	}
	o = append(append(o, s.bounds...), entry{"description", text(s.text)})
	var required list
	var properties block
	for _, f := range s.fields {
		properties = append(properties, entry{f.name, f.yaml()})
		if f.required {
			required = append(required, f.name)
		}
	}
	o = append(o, entry{"required", required}, entry{"properties", properties})
	switch {
	case s.items == nil:
	case s.kind == "array":
		o = append(o, entry{"items", s.items.yaml()})
	default:
		o = append(o, entry{"additionalProperties", s.items.yaml()})
	}
	return o
}

// yaml returns all schemas that have a name.
func (s *schemas) yaml() (all block) {
	for _, f := range s.named {
		all = append(all, entry{f.name, f.yaml()})
	}
	return all
}
