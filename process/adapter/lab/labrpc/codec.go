package labrpc

// Messages are JSON, so that people can read them. As with gob, only exported fields travel, and a zero field does not
// overwrite the receiver's. What JSON cannot hold travels as gob.

import (
	"bytes"
	"encoding/base64"
	"encoding/gob"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

type structField struct {
	index            int
	name, lower, key string
	isExported       bool
	isShown          bool
	wasReported      bool
}

func (it *structField) mentions(words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(it.lower, word) })
}

var (
	structFields = map[reflect.Type][]*structField{}
	// The entries of a log ask for one type many times in a row.
	lastType   reflect.Type
	lastFields []*structField
	encoded    []byte
	gobEncoder = reflect.TypeOf((*gob.GobEncoder)(nil)).Elem()
	// registered has the types that the solution has registered with gob. It stays empty in the Raft lab.
	registered []reflect.Type
)

// Registering sees the argument of each gob.Register, so that such a value in an interface is readable too.
func Registering(sample any) any {
	if t := reflect.TypeOf(sample); !slices.Contains(registered, t) {
		registered = append(registered, t)
	}
	return sample
}

// registeredType finds a type by its nameOf, or returns nil.
func registeredType(name string) reflect.Type {
	for _, t := range registered {
		if nameOf(t) == name {
			return t
		}
	}
	return nil
}

// nameOf is the same for a pointer and its target. As with gob, the receiver gets the one that is registered.
func nameOf(t reflect.Type) string { return strings.TrimLeft(t.String(), "*") }

func fieldsOf(t reflect.Type) []*structField {
	if t == lastType {
		return lastFields
	}
	fields, ok := structFields[t]
	if !ok && t.Kind() == reflect.Struct {
		for i := 0; i < t.NumField(); i++ {
			it := t.Field(i)
			fields = append(fields, &structField{i, it.Name, strings.ToLower(it.Name), `,"` + it.Name + `":`, it.IsExported(), isShown(it.Type), false})
		}
		structFields[t] = fields
	}
	lastType, lastFields = t, fields
	return fields
}

func isInteger(v reflect.Value) bool { return v.CanInt() || v.CanUint() }

func integer(v reflect.Value) int {
	if v.CanUint() {
		return int(v.Uint())
	}
	return int(v.Int())
}

func isBytes(v reflect.Value) bool {
	return v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8
}

func inside(v reflect.Value) reflect.Value {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	return v
}

// encode returns `,"name":value` for each field of a request or response.
func encode(v reflect.Value) string {
	if v = inside(v); v.Kind() == reflect.Struct {
		encoded = appendFields(encoded[:0], v)
	} else {
		encoded = appendValue(append(encoded[:0], `,"value":`...), v)
	}
	return string(encoded)
}

func appendFields(out []byte, v reflect.Value) []byte {
	for _, it := range fieldsOf(v.Type()) {
		if it.isExported {
			out = appendValue(append(out, it.key...), v.Field(it.index))
		} else if !it.wasReported {
			it.wasReported = true
			note("unexported", `,"field":`+quote(v.Type().Name()+"."+it.name))
		}
	}
	return out
}

func appendValue(out []byte, v reflect.Value) []byte {
	switch kind, start := v.Kind(), len(out); {
	case v.CanInt():
		return strconv.AppendInt(out, v.Int(), 10)
	case v.CanUint():
		return strconv.AppendUint(out, v.Uint(), 10)
	case kind == reflect.Bool:
		return strconv.AppendBool(out, v.Bool())
	case kind == reflect.String && utf8.ValidString(v.String()):
		return append(out, quote(v.String())...)
	case !inside(v).IsValid(), kind == reflect.Chan, kind == reflect.Func:
		return append(out, "null"...)
	case kind == reflect.Pointer, kind == reflect.Interface && v.Elem().Type() == reflect.TypeOf(0):
		return appendValue(out, v.Elem())
	case kind == reflect.Interface && registeredType(nameOf(v.Elem().Type())) != nil:
		out = append(out, "{"+quote(nameOf(v.Elem().Type()))+":"...)
		return append(appendValue(out, v.Elem()), '}')
	case kind == reflect.Struct && !v.Type().Implements(gobEncoder):
		return enclose(appendFields(out, v), start, '{', '}')
	case isBytes(v):
		if index := indexOf(v.Bytes()); index >= 0 {
			return append(out, `"snapshot@`+strconv.Itoa(index)+`"`...)
		}
		return append(out, `"`+base64.StdEncoding.EncodeToString(v.Bytes())+`"`...)
	case kind == reflect.Slice:
		for i := 0; i < v.Len(); i++ {
			out = appendValue(append(out, ','), v.Index(i))
		}
		return enclose(out, start, '[', ']')
	}
	var buffer bytes.Buffer
	pointer := reflect.New(v.Type())
	pointer.Elem().Set(v)
	if err := gob.NewEncoder(&buffer).EncodeValue(pointer); err != nil {
		panic(err)
	}
	return append(out, `{"gob":"`+base64.StdEncoding.EncodeToString(buffer.Bytes())+`"}`...)
}

func decode(body *value, v reflect.Value) {
	if plain := body.get("value"); plain.kind != 0 {
		body = plain
	}
	body.into(v)
}

func (j *value) into(v reflect.Value) {
	switch kind := v.Kind(); {
	case j.kind == 0 || j.kind == 'n':
	case kind == reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		j.into(v.Elem())
	case kind == reflect.Interface && len(j.items) == 1 && j.items[0].key != "gob" && v.Elem().Kind() != reflect.Pointer:
		v.Set(j.items[0].asRegistered())
	case kind == reflect.Interface && v.Elem().Kind() == reflect.Pointer:
		j.into(v.Elem())
	case len(j.items) == 1 && j.items[0].key == "gob":
		if err := gob.NewDecoder(bytes.NewReader(j.items[0].bytes())).DecodeValue(v.Addr()); err != nil {
			panic(err)
		}
	case kind == reflect.Interface:
		v.Set(reflect.ValueOf(j.number))
	case j.kind == 'f' || j.kind == '0' || j.text == "" && len(j.items) == 0:
	case v.CanInt():
		v.SetInt(int64(j.number))
	case v.CanUint():
		number, _ := strconv.ParseUint(j.text, 10, 64)
		v.SetUint(number)
	case kind == reflect.Bool:
		v.SetBool(true)
	case kind == reflect.String:
		v.SetString(j.text)
	case kind == reflect.Struct:
		for _, it := range fieldsOf(v.Type()) {
			if it.isExported {
				j.get(it.name).into(v.Field(it.index))
			}
		}
	case isBytes(v):
		v.SetBytes(j.bytes())
	default:
		v.Set(reflect.MakeSlice(v.Type(), len(j.items), len(j.items)))
		for i := range j.items {
			j.items[i].into(v.Index(i))
		}
	}
}

// asRegistered decodes a value whose key names its type.
func (j *value) asRegistered() reflect.Value {
	t := registeredType(j.key)
	if t == nil {
		panic("this node receives a " + j.key + ", but has not called labgob.Register for it")
	}
	v := reflect.New(t).Elem()
	j.into(v)
	return v
}

func (j *value) bytes() []byte {
	if digits, ok := strings.CutPrefix(j.text, "snapshot@"); ok {
		index, _ := strconv.Atoi(digits)
		return snapshotAt(index)
	}
	data, _ := base64.StdEncoding.DecodeString(j.text)
	return data
}
