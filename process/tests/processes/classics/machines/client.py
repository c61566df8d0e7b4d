"""Passes each request to the server on this machine, and prints its reply."""

import json
import sys

from service import call, say

for line in sys.stdin:
    say(json.dumps(call("localhost", json.loads(line), timeout=5.0)))
