"""The lower bound of committed offsets. The workload checks the upper one."""

from orrery_checker import Run, Unknown, Violation, rule, serve

SETTLE_TIME = 10


@rule("No Forgotten Commits", "the handout")
def no_forgotten_commits(run: Run) -> None:
    """A later commit may replace a higher one, so only the lowest is certain."""
    commits = run.operations("commit_offsets")
    has_compared = False
    for listing in run.operations("list_committed_offsets"):
        if listing.reply is None:
            continue
        for key in listing.request["keys"]:
            own = [commit for commit in commits if key in commit.request["offsets"]]
            due = [it.reply for it in own if it.reply and it.reply.time + SETTLE_TIME <= listing.request.time]
            if not due:
                continue
            has_compared = True
            lowest = min((commit.request for commit in own), key=lambda request: request["offsets"][key])
            listed = listing.reply["offsets"].get(key)
            if listed is None or listed < lowest["offsets"][key]:
                sentence = f"{listing.reply.node} has forgotten the commits of the key {key}"
                raise Violation(sentence, lowest, listing.reply)
    if not has_compared:
        raise Unknown(f"no offsets were listed {SETTLE_TIME} s after a commit")


serve()
