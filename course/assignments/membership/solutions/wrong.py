"""Nodes with one mistake each: `python3 wrong.py NAME`."""

from __future__ import annotations

import sys
from typing import Any

from reference import Status, Swim

from orrery import run


class NeverRemoves(Swim):
    def suspect(self, node: str) -> None:
        """A missing ack has no consequence."""


class RenewsSuspicions(Swim):
    def is_news(self, node: str, status: Status) -> bool:
        """Each repetition of a suspicion moves its timer."""
        return status >= self.statuses[node]


class WatchesOneNeighbour(Swim):
    def next_target(self) -> str:
        return self.node_ids[self.node_ids.index(self.id) - 1]


class RemovesAtOnce(Swim):
    def suspect(self, node: str) -> None:
        super().suspect(node)
        self.set_members(self.members - {node})


class RefutesWithOldIncarnation(Swim):
    def refute(self, suspicion: Status) -> Status:
        return Status(suspicion.incarnation)


class TrustsOneLostPing(RemovesAtOnce):
    def probe_indirectly(self) -> None:
        """A single lost message removes a member."""


class TrustsOnlyOwnLinks(Swim):
    def probe_indirectly(self) -> None:
        """No other node is asked."""

    def take_rumours(self) -> list[str]:
        return []


class RemovesForEver(Swim):
    def is_news(self, node: str, status: Status) -> bool:
        return node in self.members and super().is_news(node, status)


class NeverProbesRemovedNodes(Swim):
    def transmit(self, kind: str, route: list[str]) -> None:
        if kind == "ack" or route[-1] in self.members:
            super().transmit(kind, route)


class NeverGossips(Swim):
    def take_rumours(self) -> list[str]:
        return []


class SendsHeartbeatsToAll(Swim):
    def probe(self) -> None:
        super().probe()
        if len(self.round) % 4 == 0:
            for peer in self.peers:
                self.transmit("heartbeat", [self.id, peer])


class ReportsToOneNode(Swim):
    def probe(self) -> None:
        super().probe()
        if self.id != "n1":
            self.transmit("heartbeat", [self.id, "n1"])


class SendsTheWholeTable(Swim):
    def take_rumours(self) -> list[str]:
        """This is correct, but each message grows with the group."""
        return self.node_ids


class ComparesIncarnationsAsText(Swim):
    def is_news(self, node: str, status: Status) -> bool:
        known = self.statuses[node]
        return (str(status.incarnation), status.suspected) > (str(known.incarnation), known.suspected)


class GrowsEverMorePatient(Swim):
    def set_timer(self, name: str, after: float) -> None:
        if name.startswith("remove:"):
            after += 3 * self.statuses[name.partition(":")[2]].incarnation
        super().set_timer(name, after)


class BuriesSilentNodes(Swim):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.last_seen = dict.fromkeys(self.node_ids, self.now)

    def is_news(self, node: str, status: Status) -> bool:
        self.last_seen.update(dict.fromkeys(self.members, self.now))
        return self.now - self.last_seen[node] < 120 and super().is_news(node, status)


class WatchesOnlyItsSavedView(Swim):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.watched: list[str] = journal[-1] if journal else self.node_ids

    def set_members(self, members: set[str]) -> None:
        if members != self.members:
            self.append(sorted(members))
            self.sync()
        super().set_members(members)

    def suspect(self, node: str) -> None:
        if node in self.watched:
            super().suspect(node)


class RemovesOneAtATime(Swim):
    last_removal = 0.0

    def set_timer(self, name: str, after: float) -> None:
        """The timeout of a suspect starts when that of the previous one ends."""
        if name.startswith("remove:"):
            if sum(self.statuses[node].suspected for node in self.members) > 1:
                after += max(0.0, self.last_removal - self.now)
            self.last_removal = self.now + after
        super().set_timer(name, after)


class AsksOnlyItsNeighbours(TrustsOnlyOwnLinks):
    def probe_indirectly(self) -> None:
        if self.target is not None:
            place = self.node_ids.index(self.id)
            ring = self.node_ids[place + 1 :] + self.node_ids[:place]
            for helper in sorted({ring[0], ring[-1]} - {self.target}):
                self.transmit("ping", [self.id, helper, self.target])


class HurriesInSmallGroups(Swim):
    def set_timer(self, name: str, after: float) -> None:
        if name.startswith("remove:"):
            after = min(after, len(self.peers) ** 2)
        super().set_timer(name, after)


MISTAKES: dict[str, type[Swim]] = {
    "never-removes": NeverRemoves,
    "renews-suspicions": RenewsSuspicions,
    "watches-one-neighbour": WatchesOneNeighbour,
    "removes-at-once": RemovesAtOnce,
    "refutes-with-old-incarnation": RefutesWithOldIncarnation,
    "trusts-one-lost-ping": TrustsOneLostPing,
    "trusts-only-own-links": TrustsOnlyOwnLinks,
    "removes-for-ever": RemovesForEver,
    "never-probes-removed-nodes": NeverProbesRemovedNodes,
    "never-gossips": NeverGossips,
    "sends-heartbeats-to-all": SendsHeartbeatsToAll,
    "reports-to-one-node": ReportsToOneNode,
    "sends-the-whole-table": SendsTheWholeTable,
    "compares-incarnations-as-text": ComparesIncarnationsAsText,
    "grows-ever-more-patient": GrowsEverMorePatient,
    "buries-silent-nodes": BuriesSilentNodes,
    "watches-only-its-saved-view": WatchesOnlyItsSavedView,
    "removes-one-at-a-time": RemovesOneAtATime,
    "asks-only-its-neighbours": AsksOnlyItsNeighbours,
    "hurries-in-small-groups": HurriesInSmallGroups,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
