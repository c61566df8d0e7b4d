"""Rules for runs of Orrery: mark functions with `rule`, then call `serve`. Times are in seconds."""

from __future__ import annotations

import json
import sys
from typing import Any, Callable

__all__ = ["Fact", "Operation", "Run", "Unknown", "Violation", "rule", "serve"]


class Fact:
    """Something that happened. `fact["key"]` reads its body."""

    def __init__(self, raw: dict[str, Any]) -> None:
        self.event: int = raw["event"]
        self.time: float = raw["time"] / 1e9
        self.kind: str = raw["kind"]  # note, role, fault, message, journal, invoke, ok, fail or unknown
        self.node: str = raw["node"] or ""
        self.operation: str = raw.get("operation", "")
        self.body: dict[str, Any] = raw["body"]
        self.type: str = self.body["type"]

    def __getitem__(self, key: str) -> Any:
        if key not in self.body:
            raise Violation(f"`{self.type}` must have the key `{key}`", self)
        return self.body[key]

    def __str__(self) -> str:
        fields = " ".join(f"{key}={json.dumps(value)}" for key, value in self.body.items() if key != "type")
        verb = _VERBS[self.kind].format(self.operation)
        return " ".join(f"at {self.time:.6f}s (#{self.event}) {self.node} {verb} {self.type} {fields}".split())


_VERBS = {
    "note": "noted",
    "role": "became",
    "fault": "fault:",
    "message": "received",
    "journal": "made",
    "invoke": "was asked {}",
    "ok": "answered {} with",
    "fail": "refused {} with",
    "unknown": "left {} unknown:",
}


class Operation:
    """A client's request with its outcome: ok, fail, or unknown."""

    def __init__(self, request: Fact) -> None:
        self.request = request
        self.outcome = "unknown"
        self.reply: Fact | None = None  # Present if the outcome is ok.


class Run:
    """A run that has ended."""

    def __init__(self, raw: dict[str, Any]) -> None:
        run = raw["run"]
        self.facts = [Fact(fact) for fact in raw["facts"]]
        self.nodes: list[str] = run["nodes"]
        self.up: list[str] = [node for node in self.nodes if node not in run["down"]]
        self.config: dict[str, Any] = run["config"]
        self.end: float = run["end"] / 1e9
        # When a fault last began or ended. None if one lasts; a node that stays down does not count as such.
        self.calm_since: float | None = None if run["calm_since"] is None else run["calm_since"] / 1e9
        self.messages: int = run["messages"]
        self.bytes: int = run["bytes"]
        self.forced_writes: int = run["forced_writes"]
        self.journal_bytes: dict[str, int] = run["journal_bytes"]

    def select(self, kind: str, *types: str) -> list[Fact]:
        """Returns the facts of a kind, in order. With `types`, it returns only those."""
        return [fact for fact in self.facts if fact.kind == kind and (not types or fact.type in types)]

    def operations(self, *types: str) -> list[Operation]:
        """Returns the operations in the order of their requests. With `types`, it returns only those."""
        operations = {fact.operation: Operation(fact) for fact in self.select("invoke", *types)}
        for fact in self.facts:
            if fact.kind != "invoke" and fact.operation in operations:
                operation = operations[fact.operation]
                operation.outcome, operation.reply = fact.kind, fact if fact.kind == "ok" else None
        return list(operations.values())

    def had_time(self, since: float, seconds: float) -> bool:
        """Tells whether the run ends with so many seconds without faults, all of them after `since`."""
        return self.calm_since is not None and max(since, self.calm_since) + seconds <= self.end


class Violation(Exception):
    """The run breaks the rule. The debugger opens at the latest of the facts.

    It opens at the end of the run if the facts show only that a request never succeeded, and with `at_end`.
    """

    def __init__(self, sentence: str, *facts: Fact, at_end: bool = False) -> None:
        super().__init__(sentence)
        self.facts = facts
        self.last = None if at_end else max(facts, key=lambda fact: fact.event, default=None)


class Unknown(Exception):
    """The run does not show whether the rule holds."""


_Check = Callable[[Run], None]
_rules: dict[str, tuple[str, _Check]] = {}


def rule(name: str, source: str = "a rule of the checker") -> Callable[[_Check], _Check]:
    """Marks a function that raises `Violation` or `Unknown`, or returns if its rule holds."""

    def register(check: _Check) -> _Check:
        _rules[name] = (source, check)
        return check

    return register


def serve() -> None:
    """Judges runs until the input ends."""
    verdicts, sys.stdout = sys.stdout, sys.stderr
    for line in sys.stdin.buffer:
        print(json.dumps(_judge(json.loads(line))), file=verdicts, flush=True)


def _is_about_unanswered_request(violation: Violation, run: Run) -> bool:
    """A violation that also cites what a node answered, noted or stored is about that, not about a pending request."""
    facts = [fact for fact in violation.facts if isinstance(fact, Fact)]
    if any(fact.kind in ("ok", "fail", "note", "journal") for fact in facts):
        return False
    answered = {reply.operation for reply in run.select("ok")}
    requests = [fact for fact in facts if fact.kind == "invoke" and fact.operation not in answered]
    context = max((fact.event for fact in facts if fact.kind in ("role", "message")), default=0)
    return any(request.event > context for request in requests)


def _judge(raw: dict[str, Any]) -> dict[str, Any]:
    run, names = Run(raw), raw["run"]["rules"] or list(_rules)
    doubts = [] if names else ["the checker has no rules: mark a function with `@rule(NAME)`"]
    for name in names:
        if name not in _rules:
            doubts.append(f"the checker has no rule `{name}`: it has {', '.join(_rules)}")
            continue
        source, check = _rules[name]
        try:
            check(run)
        except Unknown as unknown:
            doubts.append(f"{name}: {unknown}")
        except Violation as violation:
            facts, last = [str(violation), *map(str, violation.facts)], violation.last
            if _is_about_unanswered_request(violation, run):
                last = None
            place = {"event": last.event, "time": round(last.time * 1e9)} if last else {}
            return {"verdict": "fail", "rule": name, "source": source, "facts": facts, **place}
    return {"verdict": "unknown", "reason": doubts[0]} if doubts else {"verdict": "pass", "rules": names}
