"""A client for `g-set` or `g-counter` that keeps its numbers in a file of its node. On n2, it never answers."""

from __future__ import annotations

import json
import os
import sys

for line in sys.stdin:
    request = json.loads(line)
    if os.environ["ORRERY_NODE"] == "n2":
        continue
    with open("numbers", "a+") as file:
        if request["type"] == "add":
            print(request.get("element", request.get("delta")), file=file, flush=True)
            os.fsync(file.fileno())
            reply: dict[str, object] = {"type": "add_ok"}
        else:
            file.seek(0)
            numbers = [int(word) for word in file.read().split()]
            reply = {"type": "read_ok", "value": numbers if sys.argv[1] == "g-set" else sum(numbers)}
    print(json.dumps(reply), flush=True)
