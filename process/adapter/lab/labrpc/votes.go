package labrpc

// Recognizes Raft's votes among the calls.

import (
	"reflect"
	"slices"
	"strings"
)

var (
	// candidacy is the term in which this server asks for votes, or -1 after that election.
	candidacy     = -1
	lastCandidacy = -1
	// rival is the last granted request for a vote, as another candidate would have sent it.
	rival = "null"
)

// noticeCandidacy ignores a repeated request, because a follower may still resend one.
func noticeCandidacy(kind string, args reflect.Value) {
	if term, ok := termOfVote(kind, args); ok && term > lastCandidacy {
		candidacy = term
		lastCandidacy = term
	}
}

func noteVote(src, kind string, term int, args reflect.Value) {
	candidate := slices.IndexFunc(peers, func(peer *ClientEnd) bool { return peer.name == src })
	note("voted", field("term", term)+field("candidate", candidate))
	rival = rivalOf(kind, inside(args), candidate)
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
