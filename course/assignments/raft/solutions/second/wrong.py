"""The mistakes of `../wrong.py` in the second reference. `python3 wrong.py NAME` runs one."""

from __future__ import annotations

import sys
from typing import Any

from reference import Snapshots

from orrery import Body, Message, Node, run


class FixedTimeout(Snapshots):
    def reset_election_timer(self) -> None:
        self.set_timer("election", 0.2)


class OneHeartbeat(Snapshots):
    def send_heartbeats(self) -> None:
        super().send_heartbeats()
        self.cancel_timer("heartbeat")


class WaitsForAllVotes(Snapshots):
    def become_leader(self) -> None:
        if len(self.votes) == len(self.node_ids):
            super().become_leader()


class NeverStepsDown(Snapshots):
    def step_down(self, term: int) -> None:
        if self.role != "leader":
            super().step_down(term)


class VotesTwice(Snapshots):
    def may_vote_for(self, request: Message) -> bool:
        return self.is_up_to_date(request["last_term"], request["last_index"])


class RefusalResetsTimer(Snapshots):
    def step_down(self, term: int) -> None:
        super().step_down(term)
        self.reset_election_timer()


class CountsDuplicateVotes(Snapshots):
    def count_vote(self, voter: str) -> None:
        super().count_vote(f"vote {len(self.votes)}")


class CountsOldVotes(Snapshots):
    def is_current(self, message: Message) -> bool:
        return message.type == "vote" or super().is_current(message)


class OnlyLeaderApplies(Snapshots):
    def commit(self, index: int) -> None:
        if self.role == "leader":
            super().commit(index)


class CommitsAlone(Snapshots):
    def on_request(self, request: Message) -> None:
        super().on_request(request)
        if self.role == "leader":
            self.commit(self.last_index())


class LongerLogWins(Snapshots):
    def is_up_to_date(self, last_term: int, last_index: int) -> bool:
        return last_index >= self.last_index()


class IgnoresPreviousTerm(Snapshots):
    def receive_entries(self, request: Message) -> None:
        if self.base <= request["prev_index"] <= self.last_index():
            request.body["prev_term"] = self.term_at(request["prev_index"])
        super().receive_entries(request)


class RepliesByIndex(Snapshots):
    def __init__(self) -> None:
        self.by_index: dict[int, Message] = {}

    def on_request(self, request: Message) -> None:
        super().on_request(request)
        if self.role == "leader":
            self.by_index[self.last_index()] = self.waiting.pop(request["value"])

    def apply(self, index: int, value: int) -> None:
        super().apply(index, value)
        if index in self.by_index:
            self.reply(self.by_index.pop(index), {"type": "propose_ok", "index": index})


class NeverBacksUp(Snapshots):
    def on_refusal(self, peer: str) -> None:
        """The next heartbeat repeats the message that was refused."""


class ObeysOldLeaders(Snapshots):
    def is_current(self, message: Message) -> bool:
        return (message.type == "append_entries" and self.role == "follower") or super().is_current(message)


class AlwaysTruncates(Snapshots):
    def store_entries(self, prev_index: int, entries: list[Body]) -> None:
        if prev_index + len(entries) >= self.commit_index:
            del self.log[prev_index + 1 - self.base :]
        super().store_entries(prev_index, entries)


class AppendsDuplicates(Snapshots):
    def store_entries(self, prev_index: int, entries: list[Body]) -> None:
        if entries and self.has_entry(prev_index + 1, entries[0]["term"]):
            prev_index = self.last_index()
        super().store_entries(prev_index, entries)


class ForgetsVote(Snapshots):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.voted_for = None


class VotesBeforeSync(Snapshots):
    def grant_vote(self, candidate: str) -> None:
        self.send_in_term(candidate, "vote", granted=True)
        self.set_vote(self.epoch, candidate)
        self.reset_election_timer()


class ForgetsLog(Snapshots):
    def recover(self, record: Body) -> None:
        if "entry" not in record:
            super().recover(record)


class NeverSyncsEntries(Snapshots):
    def flush(self) -> None:
        """Only a later vote or snapshot makes the entries durable."""


class CommitsOldTerms(Snapshots):
    def is_of_own_term(self, index: int) -> bool:
        return True


class CompactsOnlyMemory(Snapshots):
    def checkpoint(self, records: list[Any]) -> None:
        for record in records:
            self.append(record)


class NeverSendsSnapshots(Snapshots):
    def send_entries(self, peer: str) -> None:
        self.next_index[peer] = max(self.next_index[peer], self.base + 1)
        super().send_entries(peer)

    def on_refusal(self, peer: str) -> None:
        if self.next_index[peer] > self.base + 1:
            super().on_refusal(peer)


class InstallsOldSnapshots(Snapshots):
    def is_new_snapshot(self, index: int) -> bool:
        return True

    def has_entry(self, index: int, term: int) -> bool:
        return index >= self.base and super().has_entry(index, term)


class SnapshotCoversWholeLog(Snapshots):
    def take_snapshot(self) -> None:
        self.commit_index = self.last_applied = self.last_index()
        super().take_snapshot()


class CheckpointOmitsTerm(Snapshots):
    def checkpoint(self, records: list[Any]) -> None:
        super().checkpoint(records[1:])


class CommitsUncheckedEntries(Snapshots):
    def receive_entries(self, request: Message) -> None:
        super().receive_entries(request)
        if request["prev_index"] >= self.base and self.has_entry(request["prev_index"], request["prev_term"]):
            self.commit(min(request["leader_commit"], self.last_index()))


class CountsOldReplies(Snapshots):
    def on_result(self, result: Message) -> None:
        if self.role == "leader" and result["success"]:
            self.on_success(result.src, min(result["index"], self.last_index()))
        else:
            super().on_result(result)


class LeaderSkipsSync(Snapshots):
    def flush(self) -> None:
        if self.role != "leader":
            super().flush()


class CheckpointOmitsVote(Snapshots):
    def checkpoint(self, records: list[Any]) -> None:
        super().checkpoint([{"term": self.epoch, "voted_for": None}, *records[1:]])


class AcceptsBelowSnapshot(Snapshots):
    def receive_entries(self, request: Message) -> None:
        if request["prev_index"] >= self.base:
            super().receive_entries(request)
        else:
            last_new_index = request["prev_index"] + len(request["entries"])
            self.send_in_term(request.src, "result", success=True, index=last_new_index)


class RestoresLate(Snapshots):
    def __init__(self) -> None:
        self.is_installing = False

    def install(self, index: int, term: int, total: int) -> None:
        self.is_installing = True
        super().install(index, term, total)

    def note(self, name: str, **facts: Any) -> None:
        if name == "restored" and self.is_installing:
            self.late_facts = facts
            self.set_timer("restore", 0.002)
        else:
            super().note(name, **facts)

    def on_timer(self, name: str) -> None:
        if name == "restore":
            super().note("restored", **self.late_facts)
        else:
            super().on_timer(name)


class ComparesOnlySnapshots(Snapshots):
    def is_new_snapshot(self, index: int) -> bool:
        return index > self.base


class SnapshotDropsLog(Snapshots):
    def install(self, index: int, term: int, total: int) -> None:
        del self.log[1:]
        super().install(index, term, total)


class SnapshotHasCurrentTerm(Snapshots):
    def install(self, index: int, term: int, total: int) -> None:
        super().install(index, self.epoch, total)


class SendsOldSnapshot(Snapshots):
    def __init__(self) -> None:
        self.outgoing: Body = {}

    def snapshot(self) -> Body:
        if not self.outgoing:
            self.outgoing = super().snapshot()
        return self.outgoing


class NeverSavesVotes(Snapshots):
    def grant_vote(self, candidate: str) -> None:
        self.voted_for = candidate
        self.reset_election_timer()
        self.send_in_term(candidate, "vote", granted=True)


class SavesVoteOnlyWithTerm(NeverSavesVotes):
    def on_message(self, message: Message) -> None:
        self.has_new_term = message["term"] > self.epoch
        super().on_message(message)

    def grant_vote(self, candidate: str) -> None:
        if self.has_new_term:
            self.set_vote(self.epoch, candidate)
        super().grant_vote(candidate)


class LateReplyLowersTerm(Snapshots):
    def on_vote(self, vote: Message) -> None:
        if not vote["granted"] and not self.is_current(vote):
            self.step_down(vote["term"])
        super().on_vote(vote)


class ChecksTermOfOneFollower(Snapshots):
    def is_of_own_term(self, index: int) -> bool:
        return super().is_of_own_term(max(self.match_index.values()))


class KeepsMatchIndex(Snapshots):
    def become_leader(self) -> None:
        before = self.match_index
        super().become_leader()
        self.match_index.update(before)

    def on_success(self, peer: str, index: int) -> None:
        self.match_index[peer] = max(self.match_index[peer], index)
        self.next_index[peer] = index + 1
        self.advance_commit_index()


class NextIndexSticks(Snapshots):
    """The leader backs up to its snapshot, but never into it."""

    def on_refusal(self, peer: str) -> None:
        if self.next_index[peer] > self.base + 1:
            super().on_refusal(peer)


class ComparesTermsAsText(Snapshots):
    def is_up_to_date(self, last_term: int, last_index: int) -> bool:
        return (str(last_term), last_index) >= (str(self.term_at(self.last_index())), self.last_index())


class WaitsEverLonger(Snapshots):
    def start_election(self) -> None:
        super().start_election()
        failed_terms = self.epoch - self.term_at(self.last_index())
        self.set_timer("election", self.random.uniform(0.15, 0.3) * 1.5 ** max(0, failed_terms - 30))


class WrapsTheIndexOfReplies(Snapshots):
    def reply(self, request: Message, body: Body) -> None:
        if "index" in body:
            body = {**body, "index": body["index"] % 1024}
        super().reply(request, body)


class ReadsOnlyPartOfTheJournal(Snapshots):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal[:128])


MISTAKES: dict[str, type[Node]] = {
    "fixed-timeout": FixedTimeout,
    "one-heartbeat": OneHeartbeat,
    "waits-for-all-votes": WaitsForAllVotes,
    "never-steps-down": NeverStepsDown,
    "votes-twice": VotesTwice,
    "refusal-resets-timer": RefusalResetsTimer,
    "counts-duplicate-votes": CountsDuplicateVotes,
    "counts-old-votes": CountsOldVotes,
    "only-leader-applies": OnlyLeaderApplies,
    "commits-alone": CommitsAlone,
    "longer-log-wins": LongerLogWins,
    "ignores-previous-term": IgnoresPreviousTerm,
    "replies-by-index": RepliesByIndex,
    "never-backs-up": NeverBacksUp,
    "obeys-old-leaders": ObeysOldLeaders,
    "always-truncates": AlwaysTruncates,
    "appends-duplicates": AppendsDuplicates,
    "forgets-vote": ForgetsVote,
    "votes-before-sync": VotesBeforeSync,
    "forgets-log": ForgetsLog,
    "never-syncs-entries": NeverSyncsEntries,
    "commits-old-terms": CommitsOldTerms,
    "compacts-only-memory": CompactsOnlyMemory,
    "never-sends-snapshots": NeverSendsSnapshots,
    "installs-old-snapshots": InstallsOldSnapshots,
    "snapshot-covers-whole-log": SnapshotCoversWholeLog,
    "checkpoint-omits-term": CheckpointOmitsTerm,
    "commits-unchecked-entries": CommitsUncheckedEntries,
    "counts-old-replies": CountsOldReplies,
    "leader-skips-sync": LeaderSkipsSync,
    "checkpoint-omits-vote": CheckpointOmitsVote,
    "accepts-below-snapshot": AcceptsBelowSnapshot,
    "restores-late": RestoresLate,
    "compares-only-snapshots": ComparesOnlySnapshots,
    "snapshot-drops-log": SnapshotDropsLog,
    "snapshot-has-current-term": SnapshotHasCurrentTerm,
    "sends-old-snapshot": SendsOldSnapshot,
    "never-saves-votes": NeverSavesVotes,
    "saves-vote-only-with-term": SavesVoteOnlyWithTerm,
    "late-reply-lowers-term": LateReplyLowersTerm,
    "checks-term-of-one-follower": ChecksTermOfOneFollower,
    "keeps-match-index": KeepsMatchIndex,
    "next-index-sticks": NextIndexSticks,
    "compares-terms-as-text": ComparesTermsAsText,
    "waits-ever-longer": WaitsEverLonger,
    "wraps-the-index-of-replies": WrapsTheIndexOfReplies,
    "reads-only-part-of-the-journal": ReadsOnlyPartOfTheJournal,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
