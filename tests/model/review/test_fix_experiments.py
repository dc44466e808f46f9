"""A fix is proved only by two runs that differ in nothing but its change."""

import pytest

from _mcast.errors import ExitCode
from multicast_harness import find_fix, predict
from support.scenarios.missing_querier import DELIVERS, FAULT, STREAM, fix, network, write_scenario

QUERIER = network(querier=True)
USELESS = network(router_ports=["n1"])
HEALTHY = {"network": network(profile="class-d"), "duration": "30s"}
LATER = {**DELIVERS, "from": "20s"}
PULL = {"at": "10s", "link_down": "n3"}
PULLED = {"role": "fault", "timeline": [PULL], "expect": [{**LATER, "to": "n3", "result": "none"}]}
SMALL_MTU = {
    "network": {**HEALTHY["network"], "nodes": {"n": {"count": 3, "on": "sw1"}, "n3": {"port_mtu": 1300}}},
    "duration": "30s",
    "traffic": {"totem": {**STREAM, "senders": "n1", "receivers": ["n2", "n3"], "size": 1400}},
}
STARVED = {"role": "fault", "expect": [{**DELIVERS, "to": "n3", "result": "none"}]}
PROVED = (ExitCode.PASSED, [])
REFUTED = (ExitCode.FAILED, [])
UNPROVED = (ExitCode.UNVERIFIED, ["unproved-fix"])
UNEVALUATED = (ExitCode.UNVERIFIED, ["unevaluated-control"])


def withheld_by(codes):
    return ExitCode.UNVERIFIED if codes else ExitCode.PASSED, codes


def review(folder, fixed, faults, **base):
    """Return the exit code of a fix without strict mode, and the doubts that would withhold a strict pass."""
    path = write_scenario(folder, **base, variants={**faults, "fixed": fixed})
    outcome = predict(f"{path}::fixed").outcome
    return outcome.exit_code, [doubt.code for doubt in outcome.review.doubts]


def test_named_fault_is_the_only_control(tmp_path):
    short = {"fixes": "broken", "network": QUERIER, "expect": [{**DELIVERS, "until": "120s"}]}
    assert review(tmp_path, short, {"pulled": PULLED, "broken": FAULT}) == REFUTED
    assert review(tmp_path, {**short, "expect": [DELIVERS]}, {"pulled": PULLED, "broken": FAULT}) == PROVED


@pytest.mark.parametrize("link", [{"role": "fix"}, {"fixes": "pulled", "timeline": None}])
def test_useless_change_that_omits_the_step_of_the_fault_fails(tmp_path, link):
    fixed = {**link, "network": {"mtu": 9000}, "expect": [LATER]}
    assert review(tmp_path, fixed, {"pulled": PULLED}, **HEALTHY) == REFUTED


def test_change_that_repairs_an_omitted_fault_is_proved(tmp_path):
    stopped = {**FAULT, "timeline": [{"at": "1s", "stop_querier": "sw1"}]}
    router = {"routers": {"r1": {"on": "sw1", "querier": True}}}
    base = {"network": QUERIER, "duration": "300s"}
    assert review(tmp_path, fix(network=router), {"stopped": stopped}, **base) == PROVED


def test_fix_that_repeats_a_step_under_another_name_contains_the_fault(tmp_path):
    steps = [{**PULL, "name": "out"}, {"at": "out + 2s", "link_up": "n3"}]
    assert review(tmp_path, fix(LATER, network={}, timeline=steps), {"pulled": PULLED}, **HEALTHY) == PROVED


def test_steps_of_a_fault_can_refer_to_a_step_that_the_fix_repeats_without_its_name(tmp_path):
    steps = [
        {**PULL, "name": "out"},
        {"at": "out + 1s", "link_up": "n3"},
        {"at": "out + 2s", "link_down": "n3"},
    ]
    fixed = fix(LATER, network={}, timeline=[PULL, {"at": "15s", "link_up": "n3"}])
    assert review(tmp_path, fixed, {"pulled": {**PULLED, "timeline": steps}}, **HEALTHY) == PROVED


def test_absence_of_a_fault_from_a_healthy_base_is_proved(tmp_path):
    assert review(tmp_path, fix(LATER, network={}), {"pulled": PULLED}, **HEALTHY) == PROVED


def test_change_that_cannot_be_combined_with_the_fault_is_unproved(tmp_path):
    removal = {"nodes": {"n": {"count": 2}}}
    fixed = fix({"switch": "sw1", "at": "25s", "groups": {STREAM["group"]: ["n1", "n2"]}}, network=removal)
    moved = {**PULLED, "timeline": [PULL, {"at": "11s", "leave": {"node": "n2", "stream": "totem"}}]}
    assert review(tmp_path, fixed, {"moved": moved}, network=QUERIER, duration="30s") == UNPROVED


@pytest.mark.parametrize(
    ("change", "result"), [(USELESS, REFUTED), ({}, (ExitCode.UNVERIFIED, ["unproved-fix"]))]
)
def test_unrelated_fault_does_not_prove_a_useless_fix(tmp_path, change, result):
    fixed = fix({**DELIVERS, "until": "120s"}, network=change)
    exit_code, codes = result
    # The network still has no querier, so its memberships expire.
    assert review(tmp_path, fixed, {"pulled": PULLED, "broken": FAULT}) == (
        exit_code,
        ["lasting-harm", *codes],
    )


@pytest.mark.parametrize(
    "change",
    [
        {"traffic": {"totem": {"receivers": ["n2"]}}},
        {"traffic": {"totem": {"receivers": ["n2"]}}, "network": {"nodes": {"n": {"count": 2}, "n3": None}}},
        {"timeline": [{"at": "0s", "leave": {"node": "n3", "stream": "totem"}}]},
    ],
    ids=["receiver", "node", "leave"],
)
def test_fix_that_drops_the_failing_receiver_fails(tmp_path, change):
    fixed = {"fixes": "starved", **change, "expect": [DELIVERS]}
    assert review(tmp_path, fixed, {"starved": STARVED}, **SMALL_MTU)[0] is ExitCode.FAILED


def test_fix_that_drops_the_failing_sender_fails(tmp_path):
    base = {**SMALL_MTU, "traffic": {"totem": {**STREAM, "senders": "n", "receivers": "n2", "size": 1400}}}
    mute = {"role": "fault", "expect": [{**DELIVERS, "senders": "n3", "result": "none"}]}
    fixed = {"fixes": "mute", "traffic": {"totem": {"senders": "n1"}}, "expect": [DELIVERS]}
    assert review(tmp_path, fixed, {"mute": mute}, **base) == REFUTED


def test_receiver_that_leaves_later_is_checked_until_it_leaves(tmp_path):
    leave = {"at": "20s", "leave": {"node": "n3", "stream": "totem"}}
    fixed = {
        "fixes": "starved",
        "network": {"nodes": {"n3": {"port_mtu": 1500}}},
        "timeline": [leave],
        "expect": [DELIVERS],
    }
    assert review(tmp_path, fixed, {"starved": STARVED}, **SMALL_MTU) == PROVED


def test_recovery_is_not_checked_before_the_stream_of_the_fix_starts(tmp_path):
    outage = {**PULLED, "timeline": [PULL, {"at": "22s", "link_up": "n3"}]}
    heals = {"heals": "totem", "after": "10s", "within": "2s"}
    fixed = {"fixes": "outage", "traffic": {"totem": {"start": "25s"}}, "expect": [heals]}
    assert review(tmp_path, fixed, {"outage": outage}, **HEALTHY)[0] is ExitCode.FAILED


def test_probe_that_omits_the_failing_node_fails(tmp_path):
    base = {**HEALTHY, "traffic": {"ping": {"omping": "all", "count": 20}}}
    pulled = {**PULLED, "expect": [{"reports": "ping", "to": "n3", "loss": {"at_least": "20%"}}]}
    lossless = {"reports": "ping", "loss": {"at_most": "0%"}}
    fixed = {"fixes": "pulled", "traffic": {"ping": {"omping": ["n1", "n2"]}}, "expect": [lossless]}
    assert review(tmp_path, fixed, {"pulled": pulled}, **base) == REFUTED


@pytest.mark.parametrize(
    "change",
    [{"traffic": {"ha": {"corosync": ["n1", "n2"]}}}, {"timeline": [{"at": "11s", "stop_corosync": "n3"}]}],
)
def test_cluster_without_its_failing_node_is_not_proved(tmp_path, change):
    base = {**HEALTHY, "traffic": {"ha": {"corosync": "n", "transport": "udpu"}}}
    pulled = {**PULLED, "expect": [{"cluster": "ha", "at": "29s", "ring": "split"}]}
    fixed = {"fixes": "pulled", **change, "expect": [{"cluster": "ha", "at": "29s", "ring": "whole"}]}
    assert review(tmp_path, fixed, {"pulled": pulled}, **base) == UNEVALUATED


def test_control_omits_only_the_key_that_the_fault_lacks(tmp_path):
    base = {
        **HEALTHY,
        "duration": "60s",
        "traffic": {"ha": {"corosync": ["n1", "n2"], "transport": "udpu"}},
        "timeline": [{"at": "15s", "crash": "n1"}],
    }
    plain = {"role": "fault", "expect": [{"cluster": "ha", "at": "59s", "quorate": "none"}]}
    quorate = {"cluster": "ha", "at": "59s", "quorate": ["n2"], "device_vote": "all"}
    fixed = {"fixes": "plain", "traffic": {"ha": {"quorum_device": "n3"}}, "expect": [quorate]}
    assert review(tmp_path, fixed, {"plain": plain}, **base) == PROVED


@pytest.mark.parametrize(("receiver", "result"), [("n3", PROVED), ("n2", UNEVALUATED)])
def test_control_omits_only_the_receiver_that_the_fault_lacks(tmp_path, receiver, result):
    fixed = {
        "fixes": "starved",
        "network": {"nodes": {"extra": {"on": "sw1"}, "n3": {"port_mtu": 1500}}},
        "traffic": {"totem": {"receivers": ["n2", "n3", "extra"]}},
        "expect": [{**DELIVERS, "to": [receiver, "extra"]}],
    }
    assert review(tmp_path, fixed, {"starved": STARVED}, **SMALL_MTU) == result


def test_workaround_with_other_traffic_is_unevaluated_and_both_remedies_work(tmp_path):
    small = {"small": {**STREAM, "group": "239.1.1.9", "senders": "n1", "size": 1400}}
    fixed = {"fixes": "starved", "traffic": small, "expect": [{**DELIVERS, "deliver": "small"}]}
    fixed["network"] = {"nodes": {"n3": {"port_mtu": 1500}}}
    assert review(tmp_path, fixed, {"starved": STARVED}, **SMALL_MTU) == UNEVALUATED
    in_base = {**SMALL_MTU, "traffic": {**SMALL_MTU["traffic"], **small}}
    assert review(tmp_path, fixed, {"starved": STARVED}, **in_base) == PROVED
    baseline = {**fixed, "fixes": None, "role": "control"}
    assert review(tmp_path, baseline, {"starved": STARVED}, **SMALL_MTU) == PROVED


def test_fix_in_a_file_without_a_fault_is_unverified(tmp_path):
    without_role = {"broken": {**FAULT, "role": None}}
    assert review(tmp_path, fix(), without_role, duration="300s") == withheld_by(["unproved-fix"])


@pytest.mark.parametrize(
    ("change", "checks", "codes"),
    [
        ({}, [], ["remaining-symptom"]),
        ({"traffic": {"totem": {"receivers": ["n2"]}}}, [], ["remaining-symptom"]),
        ({}, [{**DELIVERS, "to": "n3", "result": "none"}], []),
        ({"traffic": {"totem": {"size": 1000}}}, [], ["reduced-traffic"]),
    ],
    ids=["unchecked", "removed", "stated", "repaired"],
)
def test_fix_that_repairs_only_one_of_two_receivers_must_check_the_other(tmp_path, change, checks, codes):
    both = {
        "role": "fault",
        "network": {"nodes": {"n2": {"port_mtu": 1300}}},
        "expect": [{**DELIVERS, "result": "none"}],
    }
    fixed = {
        "fixes": "both",
        "network": {"nodes": {"n2": {"port_mtu": None}}},
        "expect": [{**DELIVERS, "to": "n2"}, *checks],
        **change,
    }
    assert review(tmp_path, fixed, {"both": both}, **SMALL_MTU) == (
        ExitCode.UNVERIFIED if "remaining-symptom" in codes else ExitCode.PASSED,
        codes,
    )


@pytest.mark.parametrize(("change", "codes"), [({}, ["expiry-after-end"]), (QUERIER, [])])
def test_until_does_not_hide_that_a_fix_only_postpones_the_expiry(tmp_path, change, codes):
    steps = [{"at": "200s", "restart_node": node} for node in ("n1", "n2", "n3")]
    window = {**DELIVERS, "from": "210s", "until": "390s"}
    fixed = {"fixes": "broken", "network": change, "timeline": steps, "expect": [window]}
    assert review(tmp_path, fixed, {"broken": FAULT}, duration="400s") == withheld_by(codes)


@pytest.mark.parametrize(("ring", "codes"), [({}, ["split-brain"]), ({"ring": "split"}, [])])
def test_quorum_in_two_rings_must_be_stated(tmp_path, ring, codes):
    base = {**HEALTHY, "traffic": {"ha": {"corosync": ["n1", "n3"], "transport": "udpu"}}}
    pulled = {**PULLED, "expect": [{"cluster": "ha", "at": "29s", "quorate": "none"}]}
    quorate = {"cluster": "ha", "at": "29s", "quorate": "all", **ring}
    fixed = {"fixes": "pulled", "traffic": {"ha": {"two_node": True}}, "expect": [quorate]}
    assert review(tmp_path, fixed, {"pulled": pulled}, **base) == withheld_by(codes)


def test_fix_that_a_search_has_found_needs_no_further_control(tmp_path):
    path = write_scenario(tmp_path, duration="300s", variants={"broken": FAULT, "fixed": fix()})
    result = find_fix(f"{path}::broken", expect=f"{path}::fixed")
    assert result.found.fixes
    assert [item.code for item in result.assumptions if item.kind == "warning"] == []


@pytest.mark.parametrize("link", [{"role": "fix"}, {"fixes": "starved"}])
@pytest.mark.parametrize(
    ("change", "codes"),
    [
        ({"traffic": {"totem": {"size": 200}}}, ["reduced-traffic"]),
        ({"traffic": {"totem": {"size": 200, "rate": "0.5/s"}}}, ["reduced-traffic"] * 2),
        ({"network": {"nodes": {"n3": {"port_mtu": 1500}}}}, []),
        ({"network": {"nodes": {"n3": {"port_mtu": 1500}}}, "traffic": {"totem": {"size": 1450}}}, []),
    ],
    ids=["smaller", "smaller-and-slower", "repaired", "repaired-and-larger"],
)
def test_fix_that_reduces_the_checked_traffic_is_doubted(tmp_path, link, change, codes):
    fixed = {**link, **change, "expect": [DELIVERS]}
    assert review(tmp_path, fixed, {"starved": STARVED}, **SMALL_MTU) == (
        ExitCode.UNVERIFIED if "remaining-symptom" in codes else ExitCode.PASSED,
        codes,
    )


@pytest.mark.parametrize(
    ("rules", "codes"),
    [(["-A INPUT -p tcp -j ACCEPT"], ["unnamed-removal"]), ([{"remove": "-P INPUT DROP"}], [])],
    ids=["replaced", "named"],
)
def test_fix_must_name_the_rule_that_it_removes(tmp_path, rules, codes):
    closed = {**STARVED, "network": {"nodes": {"n3": {"firewall": {"iptables": ["-P INPUT DROP"]}}}}}
    fixed = {
        "fixes": "closed",
        "network": {"nodes": {"n3": {"firewall": {"iptables": rules}}}},
        "expect": [DELIVERS],
    }
    assert review(tmp_path, fixed, {"closed": closed}, **HEALTHY) == withheld_by(codes)


IGMP, ICMP = "-A INPUT -p igmp -j ACCEPT", "-A INPUT -p icmp -j ACCEPT"


@pytest.mark.parametrize(
    ("rules", "switch", "exit_code"),
    [
        ([IGMP, ICMP], {}, ExitCode.PASSED),
        ([ICMP, IGMP], {}, ExitCode.UNVERIFIED),
        ([IGMP, "-A INPUT -p tcp -j ACCEPT"], {}, ExitCode.UNVERIFIED),
        ([IGMP, ICMP], {"mtu": 9000}, ExitCode.UNVERIFIED),
    ],
    ids=["only omitted", "also reordered", "also added", "another setting"],
)
def test_omitted_rule_is_a_counterexample_only_beside_another_change(tmp_path, rules, switch, exit_code):
    def firewall(rules):
        return {"nodes": {"n3": {"firewall": {"iptables": rules}}}}

    closed = {**STARVED, "network": firewall([IGMP, "-A INPUT -p udp -j DROP", ICMP])}
    network = {**firewall(rules), "switches": {"sw1": switch}}
    fixed = {"fixes": "closed", "network": network, "expect": [DELIVERS]}
    assert review(tmp_path, fixed, {"closed": closed}, **HEALTHY) == (exit_code, ["unnamed-removal"])


def test_fix_that_keeps_fewer_senders_is_doubted(tmp_path):
    fixed = {
        "fixes": "pulled",
        "timeline": None,
        "traffic": {"totem": {"senders": "n1"}},
        "expect": [DELIVERS],
    }
    assert review(tmp_path, fixed, {"pulled": PULLED}, **HEALTHY) == REFUTED
    fixed["timeline"] = [{"at": "11s", "link_up": "n3"}]
    fixed["expect"] = [LATER]
    assert review(tmp_path, fixed, {"pulled": PULLED}, **HEALTHY) == (ExitCode.PASSED, ["reduced-traffic"])


def open_settings(folder, fault, alternatives):
    """Return the vendor defaults that withhold a strict pass of a fix that disables snooping."""
    fixed = fix(network=network(snooping=False))
    path = write_scenario(folder, duration="300s", variants={"broken": fault, "fixed": fixed})
    outcome = predict(f"{path}::fixed", alternatives=alternatives).outcome
    return {assumption.parameter("setting") for assumption in outcome.open_assumptions}


@pytest.mark.parametrize(("alternatives", "setting"), [(0, "membership_interval"), (200, "unregistered")])
def test_fix_lists_the_vendor_defaults_that_decide_its_control(tmp_path, alternatives, setting):
    assert setting in open_settings(tmp_path, FAULT, alternatives)


def test_fix_omits_the_vendor_defaults_that_its_fault_accepts(tmp_path):
    entry = {"code": "profile-value", "parameters": {"profile": "juniper-ex"}, "why": "measured"}
    assert open_settings(tmp_path, {**FAULT, "accept": [entry]}, 200) == set()
