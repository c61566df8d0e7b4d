from orrery_checker import Run, Violation, rule, serve


@rule("Booked once")
def once(run: Run) -> None:
    audit = run.select("ok", "audit_ok")[0]
    for request in run.select("invoke", "pay"):
        if audit["book"].count(request["value"]) > 1:
            raise Violation("a payment was booked twice", request, audit)


serve()
