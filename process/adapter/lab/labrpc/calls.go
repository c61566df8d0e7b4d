package labrpc

import (
	"reflect"
	"slices"
	"strings"
	"time"
)

// A ClientEnd leads to one server.
type ClientEnd struct{ name string }

var (
	calls    = map[int]chan *value{}
	lastCall int
	methods  = map[string]reflect.Value{}
	// candidacy is the term in which this server asks for votes.
	candidacy = -1
	// rival is the last granted request for a vote, as another candidate would have sent it.
	rival = "null"
)

// Call sends a request and waits for its response. As in the lab, it returns false after a random time if none comes.
func (end *ClientEnd) Call(method string, args any, reply any) bool {
	lastCall++
	id, response := lastCall, make(chan *value, 1)
	calls[id] = response
	kind, request := method[strings.LastIndexByte(method, '.')+1:], reflect.ValueOf(args)
	if term, ok := termOfVote(kind, request); ok {
		candidacy = term
	}
	send(end.name, kind, encode(request)+field("msg_id", id))
	patience := 100 + draw(100)
	if draw(2) == 0 {
		patience += draw(1 + config.get("longest_call_ms").number)
	}
	timer := time.AfterFunc(milliseconds(patience), func() { answer(id, nil) })
	body := <-response
	timer.Stop()
	if body != nil {
		decode(body, reflect.ValueOf(reply))
	}
	return body != nil
}

func answer(id int, body *value) {
	if response, ok := calls[id]; ok {
		delete(calls, id)
		response <- body
	}
}

func send(dest, kind, fields string) {
	save()
	emit(dest, kind, fields)
}

func handle(src, kind string, body *value) {
	method, ok := methods[kind]
	if !ok {
		method = reflect.ValueOf(server).MethodByName(kind)
		if !method.IsValid() || method.Type().NumIn() != 2 || method.Type().In(1).Kind() != reflect.Pointer {
			panic("a server calls Raft." + kind + ", which is no exported method with arguments and a pointer to a reply")
		}
		methods[kind] = method
	}
	args, reply := reflect.New(method.Type().In(0)).Elem(), reflect.New(method.Type().In(1).Elem())
	decode(body, args)
	term, isVote := termOfVote(kind, args)
	if !isVote && body.get("Term").number == candidacy {
		candidacy = -1
	}
	method.Call([]reflect.Value{args, reply})
	send(src, kind+"Reply", encode(reply)+field("in_reply_to", body.get("msg_id").number))
	if isVote && isGranted(reply.Elem()) {
		candidate := slices.IndexFunc(peers, func(peer *ClientEnd) bool { return peer.name == src })
		note("voted", field("term", term)+field("candidate", candidate))
		rival = rivalOf(kind, inside(args), candidate)
	}
}

// termOfVote recognizes a request for a vote. One that could be a pre-vote does not count, because that binds nobody.
func termOfVote(kind string, args reflect.Value) (int, bool) {
	if args = inside(args); !strings.Contains(kind, "Vote") || strings.Contains(kind, "Pre") || args.Kind() != reflect.Struct {
		return 0, false
	}
	var terms, exact []int
	for _, it := range fieldsOf(args.Type()) {
		switch v := args.Field(it.index); {
		case v.Kind() == reflect.Bool && (v.Bool() || !it.mentions("pre")), it.mentions("type", "kind", "phase", "mode"):
			return 0, false
		case isInteger(v) && it.mentions("term") && !it.mentions("last", "log", "prev"):
			if terms = append(terms, integer(v)); it.lower == "term" {
				exact = []int{integer(v)}
			}
		}
	}
	if exact != nil {
		terms = exact
	}
	if len(terms) != 1 {
		return 0, false
	}
	return terms[0], true
}

// isGranted reads the only bool of a response, or the one that is named as in the paper.
func isGranted(reply reflect.Value) bool {
	var answers []bool
	for _, it := range fieldsOf(reply.Type()) {
		if v := reply.Field(it.index); v.Kind() == reflect.Bool && it.isExported {
			if it.mentions("grant") || it.lower == "vote" {
				return v.Bool()
			}
			answers = append(answers, v.Bool() && !it.mentions("reject", "refuse", "den", "err", "fail"))
		}
	}
	return len(answers) == 1 && answers[0]
}

func rivalOf(kind string, args reflect.Value, candidate int) string {
	other := 0
	for other == me || other == candidate {
		other++
	}
	forged := reflect.New(args.Type()).Elem()
	forged.Set(args)
	var ids []reflect.Value
	for _, it := range fieldsOf(args.Type()) {
		v := forged.Field(it.index)
		isName := it.lower == "me" || it.lower == "id" || it.mentions("cand", "from", "server", "peer")
		if isName && !it.mentions("term", "last", "log") && it.isExported && isInteger(v) && integer(v) == candidate {
			ids = append(ids, v)
		}
	}
	if len(ids) != 1 {
		return "null"
	}
	ids[0].Set(reflect.ValueOf(other).Convert(ids[0].Type()))
	return `["` + peers[other].name + `",{"type":"` + kind + `"` + encode(forged) + `,"msg_id":1}]`
}
