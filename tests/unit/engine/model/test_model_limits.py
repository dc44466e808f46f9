"""What the model refuses: firewall rules that it cannot evaluate, named once."""

from _mcast.engine.model.limits import refusals
from _mcast.plan.build import build_all

TEXT = """\
scenario: rules that depend on more than a packet
source: made up
network:
  switches: {sw1: {}}
  nodes:
    n: {count: 3, on: sw1, firewall: RULES}
traffic: {one: {group: 239.192.0.1}}
expect: [{deliver: one, until: 5s, result: all}]
"""


def refused(folder, rules):
    path = folder / "wall.scenario.yaml"
    path.write_text(TEXT.replace("RULES", rules), encoding="utf-8")
    (plan,) = build_all(path)
    return refusals(plan)


def test_unsupported_keyword_is_reported_once_with_first_host(tmp_path):
    rules = (
        "{iptables: '-A INPUT -m u32 --u32 0=1 -j DROP', nft: "
        "'table inet f { chain c { type filter hook input priority 0; limit rate 5/second accept; } }'}"
    )
    assert refused(tmp_path, rules) == (
        (
            'n1: the model cannot evaluate "limit" in "nft add rule inet f c limit rate 5/second accept";'
            " run the scenario in a lab with --backend netns"
        ),
        (
            'n1: the model cannot evaluate "-m u32" in "iptables -A INPUT -m u32 --u32 0=1 -j DROP";'
            " run the scenario in a lab with --backend netns"
        ),
    )


def test_supported_rules_are_accepted(tmp_path):
    assert refused(tmp_path, "{iptables: '-A INPUT -p igmp -j DROP'}") == ()
