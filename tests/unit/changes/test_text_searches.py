"""Only parsers search input text, and no decision depends on the wording of a finding."""

import ast
from collections import Counter
from pathlib import Path

import pytest

from _mcast_site import changes

SOURCE = Path(changes.__file__).parents[1]
REMAINING = {
    "changes/change_check/host_ports.py": 1,
    "changes/change_check/hosts/changes.py": 1,
    "changes/change_check/hosts/cluster_lines.py": 2,
    "changes/change_check/hosts/interfaces.py": 1,
    "changes/change_check/ignored_changes.py": 2,
    "changes/change_check/line_diff.py": 3,
    "changes/change_check/switches/change.py": 5,
    "changes/change_check/switches/loss_findings.py": 1,
    "changes/change_check/switches/multicast_settings.py": 2,
    "changes/change_check/switches/port_delays.py": 1,
    "changes/change_check/switches/port_settings.py": 1,
    "changes/change_check/switches/routeros_items.py": 2,
    "changes/change_check/switches/routeros_scripts.py": 3,
    "changes/needs/card_names.py": 1,
    "changes/planned/firewalls.py": 1,
    "changes/planned/peer_ports.py": 1,
    "rollouts/boot_check/findings.py": 1,
    "rollouts/procedures/instructions/files.py": 1,
    "rollouts/procedures/ordering/switch_settings.py": 3,
    "rollouts/rehearsal/manual_changes.py": 1,
}
"""The number of searches in each module. Do not raise a number: store the value in ``Device`` instead."""
TEXTS = ("clause.text", "line.text", "change.text", "setting.text", "clause)", ".reason", ".note")
STRING_METHODS = {"startswith", "endswith", "split", "rsplit", "partition", "rpartition", "find", "index"}
PATTERN_METHODS = {"match", "fullmatch", "search", "findall", "finditer"}


def is_text(node, aliases):
    if isinstance(node, ast.Name):
        return node.id in aliases
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
        return is_text(node.func.value, aliases)  # such as text.lower()
    is_conversion = isinstance(node, ast.Call) and ast.unparse(node.func) == "str"
    return (is_conversion or isinstance(node, ast.Attribute)) and ast.unparse(node).endswith(TEXTS)


def searched_operands(node):
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
        if node.func.attr in STRING_METHODS:
            return [node.func.value]
        return node.args if node.func.attr in PATTERN_METHODS else []
    if not isinstance(node, ast.Compare):
        return []
    right = node.comparators[0]
    if isinstance(right, ast.Constant | ast.Set) or (isinstance(right, ast.Name) and right.id.isupper()):
        return [node.left]
    return [right] if isinstance(node.ops[0], ast.In | ast.NotIn) else []


def count_searches(source):
    """Count the expressions that search a text, directly or through a local variable."""
    searches = set()
    for function in ast.walk(ast.parse(source)):
        aliases = set()
        for node in ast.walk(function) if isinstance(function, ast.FunctionDef) else ():
            if isinstance(node, ast.Assign) and is_text(node.value, aliases):
                aliases.update(map(ast.unparse, node.targets))
            if any(is_text(operand, aliases) for operand in searched_operands(node)):
                searches.add(node)
    return len(searches)


@pytest.mark.parametrize(
    ("body", "count"),
    [
        ("'bpdu' in clause.text", 1),
        ("ROUTE.search(str(change.setting.clause))", 1),
        ("text = line.text.lower(); text.split()", 1),
        ("finding.reason == MISSING", 1),
        ("quote(line.text)", 0),
        ("old.reason == new.reason", 0),
    ],
)
def test_searches_are_counted_but_quotations_are_not(body, count):
    assert count_searches(f"def check(): {body}") == count


def count_by_module():
    counts = Counter()
    for folder in ("changes", "rollouts"):
        for path in sorted((SOURCE / folder).rglob("*.py")):
            counts[path.relative_to(SOURCE).as_posix()] = count_searches(path.read_text(encoding="utf-8"))
    return dict(+counts)


@pytest.mark.slow
def test_only_the_listed_searches_remain():
    assert count_by_module() == REMAINING
