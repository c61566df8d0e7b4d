"""Makes an unmodified Maelstrom node run in turns. Python imports this module before the node's script."""

import os
import runpy
import sys
from importlib.machinery import PathFinder

if not hasattr(os, "fork"):
    print("`--turns` needs Linux or macOS for Python: leave it out to run in real time", file=sys.stderr, flush=True)
    os._exit(1)

import orrery_turns

HERE = os.path.dirname(os.path.abspath(__file__))

# A Python program that the node starts is not a node.
inherited = os.environ.get("PYTHONPATH", "").split(os.pathsep)
os.environ["PYTHONPATH"] = os.pathsep.join(path for path in inherited if os.path.abspath(path) != HERE)

# Some installations find their packages through a module of the same name, which this one hides.
hidden = PathFinder.find_spec("sitecustomize", [path for path in sys.path if os.path.abspath(path) != HERE])
if hidden and hidden.origin:
    runpy.run_path(hidden.origin)

orrery_turns.start()
