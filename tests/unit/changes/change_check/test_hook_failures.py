"""The original ifupdown skips the hooks that follow a failing hook, and ifupdown2 does not."""

import pytest

from _mcast_site.changes.change_check.line_diff import BootDoubt

FIX = "up echo 0 > /sys/class/net/$IFACE/bridge/multicast_snooping"
TUNING = "post-up ethtool -K eno1 tso off"
ROUTE = "post-up ip route add 10.7.0.0/24 via 10.0.0.2"
SECOND_HOOK_LINE = 6


def interfaces(*hooks, bridge="br0"):
    stanza = f"auto {bridge}\niface {bridge} inet static\n  address 10.0.0.11/24\n  bridge-ports eno1\n"
    return stanza + "".join(f"  {hook}\n" for hook in hooks)


def findings(report):
    """Return "doubt" or the code of an assumption for each finding about skipping the second hook."""
    kinds = []
    for finding in (*report.unverified, *report.limits):
        if finding.line == SECOND_HOOK_LINE and isinstance(finding, BootDoubt):
            kinds.append("doubt")
        elif finding.line == SECOND_HOOK_LINE and finding.code in {"host-setting", "usual-tool"}:
            kinds.append(finding.code)
    return kinds


@pytest.mark.parametrize(
    ("earlier", "added", "expected"),
    [
        (TUNING, FIX, ["doubt"]),
        (ROUTE, FIX, ["doubt"]),
        ("up ip address add 10.0.0.11/24 dev br0", FIX, ["doubt"]),
        (FIX, "pre-up ethtool -K eno1 tso off || true", []),
        ("bridge-stp off", "pre-up ethtool -K eno1 tso off", ["host-setting"]),
        ("up /usr/local/bin/tune", FIX, ["doubt"]),
        ("up ip link set eth7 txqueuelen 2000", FIX, ["doubt"]),
        ("up ip route add 10.8.0.1/24 via 10.0.0.2", ROUTE, ["doubt"]),
        (TUNING, ROUTE, ["host-setting"]),
        (f"{TUNING} || true", FIX, []),
        (TUNING.replace("post-up", "pre-up"), FIX, []),
        ("up ip link set eno1 txqueuelen 2000", FIX, []),
        ("up echo 1 > /sys/class/net/br0/bridge/multicast_querier", FIX, []),
        (FIX, TUNING, []),
    ],
)
def test_added_hook_depends_on_an_earlier_hook_that_may_fail(check_hosts, earlier, added, expected):
    assert findings(check_hosts(interfaces(earlier), interfaces(earlier, added))) == expected


def test_tuning_that_is_inserted_before_an_old_fix_is_a_doubt(check_hosts):
    assert findings(check_hosts(interfaces(FIX), interfaces(TUNING, FIX))) == ["doubt"]


@pytest.mark.parametrize("hook", [FIX, ROUTE, "up ip address add 10.9.0.11/24 dev br0"])
def test_unchanged_order_is_an_assumption(check_hosts, hook):
    text = interfaces(TUNING, hook)

    assert findings(check_hosts(text, text)) == ["host-setting"]


def test_unchanged_routes_of_a_stanza_share_one_assumption(check_hosts):
    text = interfaces(*(f"up ip route add 10.7.{subnet}.0/24 via 10.0.0.2" for subnet in range(20)))

    report = check_hosts(text, text)

    assert [entry.line for entry in report.limits if entry.code == "host-setting"] == [SECOND_HOOK_LINE]
    assert report.status == "passed"


@pytest.mark.parametrize(("options", "expected"), [({}, ["usual-tool"]), ({"network_tool": "ifupdown2"}, [])])
def test_ifupdown2_is_an_assumption_only_if_it_is_guessed(check_hosts, options, expected):
    old, new = interfaces(TUNING, bridge="vmbr0"), interfaces(TUNING, FIX, bridge="vmbr0")

    assert findings(check_hosts(old, new, **options)) == expected
