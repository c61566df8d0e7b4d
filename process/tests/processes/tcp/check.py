from orrery_checker import Run, Violation, rule, serve


@rule("As On Linux")
def as_on_linux(run: Run) -> None:
    for node, expected in run.config.items():
        printed = [note["text"] for note in run.select("note", "print") if note.node == node]
        if printed != expected:
            raise Violation(f"{node} prints {printed}, and on Linux {expected}")


serve()
