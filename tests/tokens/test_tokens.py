"""Changing, adding or removing a token changes the parsed result or marks it as unsupported.

The tokens in ``irrelevant.toml`` are the only exceptions. This test tries a seeded selection of the edits,
and ``python -m tests.tokens`` tries all of them. For switches, it also exchanges every alternative keyword.
"""

import re
from dataclasses import replace
from random import Random

import pytest

from _mcast_site.ingest.configs.switches import interfaces
from tests.tokens.check import lost_tokens
from tests.tokens.formats import PARSERS, SWITCHES, Parsed, parse_firewall, samples
from tests.tokens.keywords import keyword_mutations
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


@pytest.mark.slow
@pytest.mark.parametrize("name", SWITCHES)
def test_every_alternative_keyword_of_a_switch_is_stored_or_marked(name: str) -> None:
    edits = list(keyword_mutations(samples(name, GENERATED_SITES), PARSERS[name]))
    assert edits
    assert [str(edit) for edit in lost_tokens(name, PARSERS[name], edits)] == []


def test_property_detects_parser_that_loses_the_tagging_of_all_vlans() -> None:
    def parse(sample: Sample) -> Parsed:
        lines = (line.replace("untagged vlan all", "tagged vlan all") for line in sample.lines)
        return PARSERS["huawei"](replace(sample, lines=tuple(lines)))

    sample = Sample("switch", ("interface GE1/0/1", " port link-type hybrid", " port hybrid tagged vlan 50"))
    edits = list(keyword_mutations([sample], parse))
    assert [edit.line for edit in lost_tokens("huawei", parse, edits)] == [" port hybrid untagged vlan all"]
    assert list(lost_tokens("huawei", PARSERS["huawei"], edits)) == []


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
