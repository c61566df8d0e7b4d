"""The rules of Raft's elections. They need only roles and terms, so they also apply to a service on Raft."""

from __future__ import annotations

from orrery_checker import Fact, Run, Unknown, Violation, rule

ELECTION_TIME = 2.0


def number(fact: Fact, key: str) -> int:
    value = fact[key]
    if isinstance(value, bool) or not isinstance(value, int):
        raise Violation(f"`{key}` of `{fact.type}` must be a whole number", fact)
    return int(value)


def require_cluster(run: Run) -> None:
    if len(run.nodes) < 3:
        raise Unknown("the rules need at least three nodes")


def settled(run: Run) -> tuple[list[str], float]:
    """Returns the majority that works at the end, and the time from which it must have a leader."""
    require_cluster(run)
    faults, working = run.select("fault"), run.up
    if run.select("fault", "clock"):
        raise Unknown("a clock may be too slow for an election")
    if run.calm_since is None:
        # Raft must work despite a cut that only silences some nodes.
        lasting = [fault for fault in faults if fault.type not in ("crash", "restart")]
        if [fault.type for fault in lasting] != ["cut"]:
            raise Unknown("a fault lasts to the end")
        closed = lasting[0]["links"]
        working = [node for node in run.up if all(sender != node for sender, _ in closed)]
        if any([sender, node] not in closed for sender, _ in closed for node in working):
            raise Unknown("a partial cut lasts to the end")
    deadline = round(max((fault.time for fault in faults), default=0) + ELECTION_TIME, 9)
    if 2 * len(working) <= len(run.nodes) or deadline > run.end:
        raise Unknown("no majority had enough time after the last fault")
    return working, deadline


@rule("Majority Vote", "Raft, section 5.2")
def majority_vote(run: Run) -> None:
    """A vote is invisible, but its sender has been in the candidate's term. The rule needs the facts of messages."""
    require_cluster(run)
    terms: dict[str, set[int]] = {node: set() for node in run.nodes}
    heard: dict[str, dict[str, set[int]]] = {node: {} for node in run.nodes}
    for fact in run.facts:
        if fact.kind == "message":
            heard[fact.node][fact["src"]] = set(terms[fact["src"]])
        elif fact.kind == "role":
            terms[fact.node].add(fact["epoch"])
            if fact.type != "leader":
                continue
            if fact["epoch"] == 0:
                raise Violation("a leader must report its term as `epoch`, and the first term is 1", fact)
            voters = {fact.node} | {peer for peer, known in heard[fact.node].items() if fact["epoch"] in known}
            if 2 * len(voters) <= len(run.nodes):
                raise Violation("a node leads a term in which it has not heard from a majority", fact)
    if not run.select("role", "leader"):
        raise Unknown("no node became leader")


@rule("Stable Leader", "Raft, section 5.2")
def stable_leader(run: Run) -> None:
    working, deadline = settled(run)
    roles = {fact.node: fact for fact in run.select("role") if fact.node in working}.values()
    leaders = [fact for fact in roles if fact.type == "leader"]
    if not leaders:
        raise Violation(f"no leader is elected after {ELECTION_TIME:g} s without a new fault", *roles, at_end=True)
    leader = max(leaders, key=lambda fact: number(fact, "epoch"))
    if leader.time > deadline:
        raise Violation(f"the leader changes after {ELECTION_TIME:g} s without a new fault", leader)
    followers = [fact for fact in roles if fact.type == "follower" and fact["epoch"] == leader["epoch"]]
    if len(followers) < len(working) - 1:
        raise Violation("a node is not a follower in the term of the leader", *roles, at_end=True)


@rule("Durable Term", "Raft, figure 2")
def durable_term(run: Run) -> None:
    """A crash may lose a term that no other node has seen. The voters have seen the term of a leader."""
    require_cluster(run)
    led: dict[str, Fact] = {}
    latest: dict[str, Fact] = {}
    for fact in run.facts:
        if fact.kind == "fault" and fact.type == "crash":
            latest.pop(fact.node, None)
        if fact.kind != "role":
            continue
        if fact["epoch"] < latest.get(fact.node, fact)["epoch"]:
            raise Violation("the term of a node falls without a restart", latest[fact.node], fact)
        latest[fact.node] = fact
        if fact.node in led and fact["epoch"] < led[fact.node]["epoch"]:
            raise Violation("a node is back in a term before one that it has led", led[fact.node], fact)
        if fact.type == "leader":
            led[fact.node] = fact


@rule("Durable Vote", "Raft, figure 2")
def durable_vote(run: Run) -> None:
    """A voter writes after it has heard from the candidate. The rule needs the facts of messages and journals."""
    require_cluster(run)
    writes = run.select("journal")
    if not any(repr(peer) in str(fact["records"]) for fact in writes for peer in run.nodes if peer != fact.node):
        return  # Nodes need not store their votes if they abstain in the term of each restart.
    terms = dict.fromkeys(run.nodes, 0)
    asked: dict[str, set[tuple[str, int]]] = {node: set() for node in run.nodes}
    stored: dict[tuple[str, int], set[str]] = {}
    for fact in run.facts:
        if fact.kind == "message":
            asked[fact.node].add((fact["src"], terms[fact["src"]]))
        elif fact.kind == "journal" and fact["records"]:
            while asked[fact.node]:
                stored.setdefault(asked[fact.node].pop(), set()).add(fact.node)
        elif fact.kind == "role":
            terms[fact.node] = fact["epoch"]
            voters = {fact.node, *stored.get((fact.node, fact["epoch"]), ())}
            if fact.type == "leader" and 2 * len(voters) <= len(run.nodes):
                others = ", ".join(node for node in run.nodes if node not in voters)
                raise Violation(f"a node wins without durable votes: {others} synced nothing since it asked", fact)
