"""The evaluator rejects or doubts the rules that the real tools reject, and accepts the others."""

import shutil
import subprocess
from itertools import product
from random import Random

import pytest

from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.net.protocols.firewall.loading import load_doubts, load_ruleset
from _mcast.plan.settings.firewall import read_rules
from support.reference.rule_loading import compare_loading
from support.sites.rule_samples import TOOLS, generate_rules, mutate_rules

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
    pytest.mark.skipif(
        not all(map(shutil.which, ("iptables", "nft"))), reason="needs iptables and nftables installed"
    ),
]
HOOKS = ("prerouting", "input", "forward", "output", "postrouting")
STATEMENTS = ("masquerade", "snat to 10.0.0.1", "dnat to 10.0.0.1", "redirect", "rt mtu 100 accept")
TARGETS = ("MASQUERADE", "SNAT --to-source 10.0.0.1", "REDIRECT", "TTL --ttl-inc 1", "CT --notrack")


def table(kind, hook, priority="0", rule=""):
    base = f"chain base {{ type {kind} hook {hook} priority {priority}; jump rules; }}"
    return f"table ip t {{\n chain rules {{\n {rule}\n }}\n {base}\n}}"


def priorities():
    for kind, hook, priority in product(("filter", "nat"), HOOKS, ("raw", "dstnat", "srcnat", "-199")):
        yield "nft", table(kind, hook, priority)


def statements():
    for kind, hook, rule in product(("filter", "nat"), HOOKS, STATEMENTS):
        yield "nft", table(kind, hook, rule=rule)


def syntax():
    for rule in ("tcp dport 99999 accept", "tcp dport 22 acept", "counter name missing", "counter accept"):
        yield "nft", table("filter", "forward", rule=rule)
    yield "nft", "table ip t {\n chain c { accept }\n}"
    yield "nft", "table ip t {\n chain drop { accept; }\n}"


def targets():
    for name, hook, target in product(
        ("nat", "mangle", "raw"), ("PREROUTING", "OUTPUT", "POSTROUTING"), TARGETS
    ):
        yield "iptables", f"-t {name} -A {hook} -p tcp -j {target}"


@pytest.mark.parametrize("cases", [priorities, statements, syntax, targets])
def test_evaluator_agrees_with_the_real_tools_on_which_rules_load(cases):
    results = set()
    for tool, text in cases():
        (command,) = commands = read_rules(tool, text)
        argv = ["unshare", "--net", command.tool, *command.arguments]
        real = subprocess.run(
            argv, input=command.text, text=True, capture_output=True, check=False, timeout=60
        )
        problems = load_ruleset(commands)[1]
        if real.returncode:
            assert problems or load_doubts(commands), f"{text}\n{real.stderr}"
        else:
            assert not problems, text
        results.add(real.returncode == 0)
    assert results == {True, False}


@pytest.mark.parametrize("seed", range(len(TOOLS)))
def test_evaluator_objects_to_every_mutation_that_the_real_tool_rejects(seed):
    tool, rng = TOOLS[seed], Random(seed)
    text = generate_rules(tool, rng)
    original = compare_loading(tool, text)
    assert not original.objections
    if original.error:
        pytest.skip(f"this kernel rejects valid rules ({original.error}); fix: enable its netfilter modules")
    rejected = 0
    for _ in range(20):
        mutated = mutate_rules(text, rng)
        if (result := compare_loading(tool, mutated)) is not None:
            assert not result.is_missed, f"{mutated}\n{result.error}"
            rejected += bool(result.error)
    assert rejected
