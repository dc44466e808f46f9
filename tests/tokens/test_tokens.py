"""Changing, adding or removing a token changes the parsed result or marks it as unsupported.

The tokens in ``irrelevant.toml`` are the only exceptions. This test tries a seeded selection of the edits,
and ``python -m tests.tokens`` tries all of them.
"""

import re
from dataclasses import replace
from random import Random

import pytest
from multicast_harness._internal.ingest.configs.switches import interfaces

from tests.tokens.check import lost_tokens
from tests.tokens.formats import PARSERS, Parsed, parse_firewall, samples
from tests.tokens.mutations import Sample, mutations

SEED = 1
EDITS_PER_FORMAT = 120
GENERATED_SITES = 4


@pytest.mark.slow
@pytest.mark.parametrize("name", PARSERS)
def test_every_token_is_stored_or_marked(name: str) -> None:
    edits = list(mutations(samples(name, GENERATED_SITES), SEED))
    assert edits, f"add a sample to tests/tokens/samples/{name}"
    selected = Random(SEED).sample(edits, min(len(edits), EDITS_PER_FORMAT))
    assert [str(edit) for edit in lost_tokens(name, PARSERS[name], selected)] == []


def test_property_detects_parser_that_skips_tcp_flags() -> None:
    def parse(sample: Sample) -> Parsed:
        lines = (re.sub(r" --tcp-flags \S+ \S+", "", line) for line in sample.lines)
        return parse_firewall(replace(sample, lines=tuple(lines)))

    rule = "-A INPUT -p tcp -m tcp --tcp-flags ALL NONE -j DROP"
    sample = Sample("rules", ("*filter", ":INPUT ACCEPT [0:0]", rule, "COMMIT"))
    edits = [edit for edit in mutations([sample], SEED) if edit.line == rule.replace("NONE", "qzx")]
    assert list(lost_tokens("iptables", parse, edits)) == edits != []
    assert list(lost_tokens("iptables", parse_firewall, edits)) == []


def test_property_detects_parser_that_ignores_trailing_tokens(monkeypatch: pytest.MonkeyPatch) -> None:
    strict = interfaces.parse_integer
    monkeypatch.setattr(interfaces, "parse_integer", lambda rest: strict(rest[:1]))
    sample = Sample("switch", ("interface Ethernet1", " mtu 9000"))
    lost = lost_tokens("arista-eos", PARSERS["arista-eos"], mutations([sample], SEED))
    assert " mtu 9000 qzx" in [edit.line for edit in lost]
