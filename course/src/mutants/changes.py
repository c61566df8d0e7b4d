"""Reads a Python module from standard input, and prints its mutants as JSON.

A mutant replaces the bytes from `start` to `end` by `text`. Its name has no line number, so it survives other edits.
"""

from __future__ import annotations

import ast
import json
import sys
from collections import Counter
from collections.abc import Iterator
from itertools import accumulate

SOURCE = sys.stdin.buffer.read()
LINES = [0, *accumulate(map(len, SOURCE.splitlines(keepends=True)))]
NEIGHBOURS = {ast.Lt: "<=", ast.LtE: "<", ast.Gt: ">=", ast.GtE: ">", ast.Eq: "!=", ast.NotEq: "=="}
NAME_WIDTH = 60


def span(node: ast.expr | ast.stmt) -> tuple[int, int]:
    return LINES[node.lineno - 1] + node.col_offset, LINES[(node.end_lineno or 0) - 1] + (node.end_col_offset or 0)


def code(node: ast.expr | ast.stmt) -> str:
    start, end = span(node)
    return SOURCE[start:end].decode()


def short(text: str) -> str:
    text = " ".join(text.split())
    return text if len(text) <= NAME_WIDTH else text[:NAME_WIDTH].rstrip() + ".."


def operand(node: ast.expr) -> str:
    is_loose = isinstance(node, (ast.BoolOp, ast.IfExp, ast.NamedExpr, ast.Lambda))
    return f"({code(node)})" if is_loose else code(node)


def is_deletable(node: ast.stmt) -> bool:
    """Without a local variable or a result, the program would only crash. That says nothing about a test."""
    if isinstance(node, ast.Expr):
        return isinstance(node.value, ast.Call)
    if isinstance(node, ast.Assign):
        return any(isinstance(own, (ast.Attribute, ast.Subscript)) for to in node.targets for own in ast.walk(to))
    if isinstance(node, ast.Return):
        return node.value is None
    return isinstance(node, (ast.AugAssign, ast.Delete, ast.Break, ast.Continue, ast.Raise))


def changes(node: ast.AST) -> Iterator[tuple[ast.expr | ast.stmt, str]]:
    """Yields parts of the node with their replacements."""
    if isinstance(node, ast.stmt) and is_deletable(node):
        yield node, "pass"
    tests = [node.test] if isinstance(node, (ast.If, ast.IfExp)) else getattr(node, "ifs", [])
    for test in tests:
        if not any(isinstance(own, ast.NamedExpr) for own in ast.walk(test)):
            yield from ((test, value) for value in ("True", "False") if value != code(test))
    if isinstance(node, ast.BoolOp):
        word = " and " if isinstance(node.op, ast.And) else " or "
        for omitted in node.values:
            yield node, word.join(operand(own) for own in node.values if own is not omitted)
    if isinstance(node, ast.Compare) and len(node.ops) == 1 and type(node.ops[0]) in NEIGHBOURS:
        yield node, f"{operand(node.left)} {NEIGHBOURS[type(node.ops[0])]} {operand(node.comparators[0])}"


def walk(node: ast.AST, function: str) -> Iterator[tuple[str, ast.expr | ast.stmt, str]]:
    """Positions inside f-strings differ between versions of Python."""
    if isinstance(node, (ast.JoinedStr, ast.Assert)):
        return
    if function:
        yield from ((function, part, text) for part, text in changes(node))
    for child in ast.iter_child_nodes(node):
        yield from walk(child, node.name if isinstance(node, ast.FunctionDef) else function)


def main() -> None:
    module, mutants = ast.parse(SOURCE), []
    seen: Counter[str] = Counter()
    for function, part, text in sorted(walk(module, ""), key=lambda own: span(own[1])):
        is_line = isinstance(part, ast.stmt)
        change = f"delete {short(code(part))}" if is_line else f"{short(code(part))} => {short(text)}"
        name = f"{function}: {change}"
        seen[name] += 1
        name += f" #{seen[name]}" if seen[name] > 1 else ""
        (start, end), text = span(part), text if is_line else f"({text})"
        mutants.append({"name": name, "line": part.lineno, "start": start, "end": end, "text": text})
    imports = [own.module for own in module.body if isinstance(own, ast.ImportFrom) and own.module]
    imports += [alias.name for own in module.body if isinstance(own, ast.Import) for alias in own.names]
    json.dump({"changes": mutants, "imports": imports}, sys.stdout)


main()
