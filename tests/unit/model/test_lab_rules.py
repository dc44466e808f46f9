"""The rewriting of firewall rules for a lab."""

import pytest

from _mcast_site.ingest.node_firewalls.loading import lab_rules
from _mcast_site.model.firewall import ListedRule, Table
from _mcast_site.model.lab_rules import rewrite_for_lab
from support.sites.logging_rules import IPTABLES, NFT


@pytest.mark.parametrize(("rule", "expected"), NFT.items())
def test_log_statement_is_removed_whole(rule, expected):
    assert rewrite_for_lab("nft", rule) == expected


@pytest.mark.parametrize(("rule", "expected"), IPTABLES.items())
def test_logging_target_is_removed_with_its_options(rule, expected):
    assert rewrite_for_lab("iptables-restore", rule) == expected


def test_watcher_of_ebtables_is_removed():
    rule = '-A FORWARD -p IPv4 --log-level notice --log-prefix "x y" --log-ip -j DROP'
    assert rewrite_for_lab("ebtables-restore", rule) == "-A FORWARD -p IPv4 -j DROP"


def test_route_lookup_keeps_its_interface_flags():
    rule = "fib saddr . iif oif missing drop"
    assert rewrite_for_lab("nft", rule) == rule


def test_log_statement_on_continued_lines_is_removed_whole():
    lines = ["table inet t {", "chain c {", "tcp dport 23 log \\", '  prefix "x" drop', "}", "}"]
    rules = tuple(ListedRule(text=text, line=number) for number, text in enumerate(lines, 1))

    (loader,) = lab_rules({}, [Table(tool="nft", rules=rules)], {}).commands

    assert "tcp dport 23 drop" in loader.input.splitlines()
