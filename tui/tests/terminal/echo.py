"""An echo node without Orrery's library, so it runs in real time."""

import json
import sys

for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "echo": body.get("echo")}
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
