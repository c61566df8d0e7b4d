package labrpc

// A small JSON reader and writer. The standard one would make each build and each event slower.

import (
	"strconv"
	"strings"
)

type value struct {
	key, text string
	// kind is the first character, or 0 for an absent value.
	kind   byte
	number int
	items  []value
}

var absent value

func (v *value) get(key string) *value {
	for i := range v.items {
		if v.items[i].key == key {
			return &v.items[i]
		}
	}
	return &absent
}

// parse reads an object without spaces.
func parse(text string) *value {
	var v value
	v.read(text)
	return &v
}

// read returns the text after the value.
func (v *value) read(text string) string {
	end := 1
	switch v.kind = text[0]; v.kind {
	case '"':
		for ; text[end] != '"'; end++ {
			if text[end] == '\\' {
				end++
			}
		}
		if v.text = text[1:end]; strings.IndexByte(v.text, '\\') >= 0 {
			v.text, _ = strconv.Unquote(text[:end+1])
		}
		return text[end+1:]
	case '{', '[':
		return v.readItems(text)
	}
	for text[end] != ',' && text[end] != '}' && text[end] != ']' {
		end++
	}
	if v.text = text[:end]; v.kind <= '9' {
		v.number, _ = strconv.Atoi(v.text)
	}
	return text[end:]
}

func (v *value) readItems(text string) string {
	closing := v.kind + ']' - '['
	if text[1] == closing {
		return text[2:]
	}
	for v.items = make([]value, 0, 4); text[0] != closing; {
		v.items = append(v.items, value{})
		item := &v.items[len(v.items)-1]
		if v.kind == '{' {
			text = item.read(text[1:])
			item.key, item.text = item.text, ""
		}
		text = item.read(text[1:])
	}
	return text[1:]
}

func quote(text string) string {
	const hex = "0123456789abcdef"
	out := append(make([]byte, 0, len(text)+2), '"')
	for _, letter := range []byte(strings.ToValidUTF8(text, "?")) {
		if letter < ' ' || letter == '"' || letter == '\\' {
			out = append(out, '\\', 'u', '0', '0', hex[letter>>4], hex[letter&15])
		} else {
			out = append(out, letter)
		}
	}
	return string(append(out, '"'))
}

// enclose puts brackets around out[start:], in which each item follows a comma.
func enclose(out []byte, start int, opening, closing byte) []byte {
	if len(out) == start {
		return append(out, opening, closing)
	}
	out[start] = opening
	return append(out, closing)
}
