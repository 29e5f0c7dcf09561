package main

import (
	"encoding/json"
	"reflect"
	"strings"
	"time"

	"hearsay.example/hearsay"
)

// set assigns a field by name, so that the glue builds against versions that lack it, and reports whether it exists. The value may also be
// decoded JSON, with durations in ms.
func set(config any, name string, value any) bool {
	field := reflect.ValueOf(config).Elem().FieldByName(name)
	if !field.IsValid() {
		return false
	}
	if number, isNumber := value.(float64); isNumber && field.Type() == reflect.TypeFor[time.Duration]() {
		value = ms(number)
	}
	if given := reflect.ValueOf(value); given.CanConvert(field.Type()) {
		field.Set(given.Convert(field.Type()))
	} else {
		hearsay.Check(json.Unmarshal(hearsay.Must(json.Marshal(value)), field.Addr().Interface()))
	}
	return true
}

// get reads a field by name. It is zero in a version that lacks it.
func get[T any](config any, name string) (value T) {
	if field := reflect.ValueOf(config).Elem().FieldByName(name); field.IsValid() {
		value, _ = field.Interface().(T)
	}
	return value
}

// vary declares an option that sets a field. Its name is the field's, after an optional prefix that ends in a dot.
func vary(config any, option string, values ...any) {
	if value := hearsay.Option(option, nil, values...); value != nil {
		set(config, option[strings.LastIndex(option, ".")+1:], value)
	}
}
