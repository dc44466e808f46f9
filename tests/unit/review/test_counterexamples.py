"""A pass is withheld exactly when the review has a counterexample, and every front end agrees."""

import json
import shlex
from dataclasses import replace

import pytest
import yaml

import multicast_harness as mcast
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode as Code
from _mcast.cli import execute
from _mcast.engine.runner.predict import predict
from _mcast.errors import ExitCode
from _mcast.review.other_defaults import is_plausible
from _mcast.testing.fixture.expectations import require_pass
from _mcast.verdict import Claim, Context, can_hide_failure
from _mcast.verdict.acceptance import narrowest_entries
from _mcast.verdict.counterexamples import as_counterexample, is_counterexample
from tests.unit.review.small_runs import DELIVERS, LOSES, LOSSY, STREAM, network, planned, reviewed_outcome

QUERIER = {"querier": {"query_interval": "30s", "startup_interval": "30s", "max_response": "10s"}}
KNET = {"corosync": "n", "transport": "knet"}
DROPS_ALL = "-A INPUT -p udp -j DROP"


def with_router(profile, **router):
    return {**network(profile), "routers": {"r1": {"on": "sw", **router}}}


def with_fix(fault, fix, symptom=LOSES):
    return {
        "variants": {
            "broken": {"role": "fault", "expect": [symptom], **fault},
            "repaired": {"fixes": "broken", "expect": [DELIVERS], **fix},
        }
    }


def small_ports(mtu):
    return {"network": {"nodes": {"n3": {"port_mtu": mtu}}}}


def rules(*lines):
    return {"network": {"nodes": {"n3": {"firewall": {"iptables": list(lines)}}}}}


EXPIRY = {"duration": "200s", "network": network("juniper-ex"), "expect": [DELIVERS]}
RACE = {
    "duration": "60s",
    "network": with_router("class-c", **QUERIER),
    "timeline": [{"at": "27s", "restart_switch": "sw"}],
    "expect": [{"silence": "feed", "to": "n2", "at_most": "12s"}],
    "traffic": {"feed": {**STREAM, "receivers": "n2", "rate": "5/s"}},
}
GUESS = {"duration": "400s", "network": network("cisco-catalyst"), "expect": [DELIVERS]}
LARGE = {"traffic": {"feed": {**STREAM, "size": 1400}}}
SMALLER = {"traffic": {"feed": {"size": 500}}}
DEAD_LINK = {
    "network": {
        "switches": {name: {"profile": "unmanaged"} for name in ("a", "b", "c")},
        "nodes": {
            "n1": {"nics": {"eth0": {"on": "a"}, "eth1": {"on": "b"}}},
            "n2": {"nics": {"eth0": {"on": "a"}, "eth1": {"on": "c"}}},
        },
    },
    "traffic": {"ha": {**KNET, "corosync": ["n1", "n2"], "links": ["eth0", "eth1"]}},
    "expect": [{"cluster": "ha", "at": "10s", "ring": "whole"}],
}
SHORT_PROBE = {
    "network": network("juniper-ex", unregistered="drop"),
    "traffic": {"ping": {"omping": "n", "group": "239.1.1.1", "count": 20, "interval": "0.1s"}},
    "expect": [{"reports": "ping", "by": "multicast", "loss": {"at_most": "10%"}}],
}


def partitioned(protocol, *later):
    partition = {"between": ["n1", ["n2", "n3"]], "protocol": protocol}
    return {
        "duration": "60s",
        "traffic": {"ha": KNET},
        "timeline": [{"at": "20s", "partition": partition}, *later],
        "expect": [{"cluster": "ha", "at": "60s", "ring": "whole"}],
    }


def stopped_querier(router):
    routers = {f"r{number}": {"on": "sw", "address": f"10.77.0.{200 + number}"} for number in (1, 2)}
    return {
        "duration": "700s",
        "network": {**network("rfc-4541"), "routers": routers},
        "timeline": [{"at": "60s", "stop_querier": router}],
        "expect": [{**DELIVERS, "until": "200s"}],
    }


def filtered_mesh(rule, *expectations):
    nodes = network()["nodes"] | rules(rule)["network"]["nodes"]
    traffic = {"feed": {"mesh": "n", "group": "239.1.1.1", "interval": "1s"}}
    return {"network": {**network(), "nodes": nodes}, "traffic": traffic, "expect": list(expectations)}


DROPS_UNICAST = "-A INPUT -p udp ! -d 224.0.0.0/4 -j DROP"
OTHER_STREAM = {
    "traffic": {"feed": None, "other": STREAM},
    "expect": [{**DELIVERS, "deliver": "other"}],
}
WITHHELD = {
    "unevaluated-control broken": LARGE | with_fix(small_ports(1000), OTHER_STREAM),
    "unproved-fix repaired": {"variants": {"repaired": {"role": "fix", "expect": [DELIVERS]}}},
    "expiry-after-end sw (probe)": SHORT_PROBE,
    "scenario-warning timeline.0 (partition)": partitioned("tcp"),
    "scenario-warning timeline.0 (querier)": stopped_querier("r2"),
    "expiry-after-end sw": EXPIRY,
    "random-outcome feed": RACE,
    "profile-value cisco-catalyst/flood_until": GUESS,
    "profile-value juniper-ex/membership_interval": {
        "duration": "380s",
        "network": with_router("juniper-ex", querier={"query_interval": "60s"}),
        "timeline": [{"at": "65s", "stop_querier": "r1"}, {"at": "245s", "start_querier": "r1"}],
        "expect": [DELIVERS],
    },
    "scenario-warning network.switches.spare": {
        "network": {**network(), "switches": {name: {"profile": "unmanaged"} for name in ("sw", "spare")}},
        "expect": [DELIVERS],
    },
    "unchecked-step 8 s": {
        "timeline": [{"at": "8s", "link_down": "n2"}],
        "expect": [{**DELIVERS, "until": "5s"}],
    },
    "untested-recovery feed": {
        "traffic": {"feed": {**STREAM, "receivers": "n2"}},
        "timeline": [{"at": "2s", "link_down": "n3"}, {"at": "4s", "link_up": "n3"}],
        "expect": [{"heals": "feed", "after": "4s", "within": "3s"}],
    },
    "lasting-harm feed/loss": {
        "network": {**network(), "nodes": network()["nodes"] | LOSSY["nodes"]},
        "expect": [{**DELIVERS, "to": "n2"}],
    },
    "remaining-symptom feed/n3": LARGE
    | with_fix(
        {"network": {"nodes": {"n2": {"port_mtu": 1000}, "n3": {"port_mtu": 1000}}}},
        {"network": {"nodes": {"n2": {"port_mtu": 1500}}}, "expect": [{**DELIVERS, "to": "n2"}]},
        {"deliver": "feed", "result": "none"},
    ),
    "unnamed-removal network.nodes.n3.firewall.iptables": with_fix(
        rules(DROPS_ALL), rules("-A INPUT -p igmp -j ACCEPT")
    ),
    "reduced-traffic feed": LARGE | with_fix(small_ports(1000), SMALLER | small_ports(1100)),
    "early-check ha": {
        "duration": "10s",
        "traffic": {"ha": KNET},
        "timeline": [{"at": "9s", "link_down": "n3"}],
        "expect": [{"cluster": "ha", "at": "10s", "ring": "whole"}],
    },
    "scenario-warning network.switches.sw.querier": {
        "network": network("aruba-cx", querier="on"),
        "expect": [{**DELIVERS, "until": "10s"}],
    },
    "lasting-harm ping/loss": {
        "network": {
            **network(),
            "nodes": network()["nodes"] | rules("-A INPUT -d 224.0.0.0/4 -j DROP")["network"]["nodes"],
        },
        "traffic": {"ping": {"omping": "n", "count": 5}},
        "expect": [{"reports": "ping", "by": "unicast", "loss": {"at_most": "0%"}}],
    },
    "lasting-harm feed/unicast-loss": filtered_mesh(DROPS_UNICAST, DELIVERS),
    "lasting-harm ha/dead-link": DEAD_LINK,
    "lasting-harm ha/no-device-vote": {
        "network": {**network(), "nodes": network()["nodes"] | rules("-P INPUT DROP")["network"]["nodes"]},
        "traffic": {"ha": {**KNET, "corosync": ["n1", "n2"], "quorum_device": "n3"}},
        "expect": [{"cluster": "ha", "at": "10s", "ring": "whole"}],
    },
    "split-brain ha": {
        "duration": "30s",
        "traffic": {"ha": {**KNET, "corosync": ["n1", "n2"], "two_node": "on"}},
        "timeline": [{"at": "10s", "link_down": "n2"}],
        "expect": [{"cluster": "ha", "at": "30s", "quorate": "all"}],
    },
}
PASSED = {
    "the probe stops explicitly": {
        **SHORT_PROBE,
        "traffic": {"ping": {**SHORT_PROBE["traffic"]["ping"], "stop": "10s"}},
    },
    "a partition hits the cluster": partitioned("udp", {"at": "35s", "heal": "all"}),
    "corosync masks a brief partition": partitioned("udp", {"at": "20.2s", "heal": "all"}),
    "the elected querier stops": stopped_querier("r1"),
    "the expectation ends explicitly": {**EXPIRY, "expect": [{**DELIVERS, "until": "100s"}]},
    "a querier renews the memberships": {**GUESS, "network": network("juniper-ex", querier="on")},
    "the bound allows for every delay": {
        **RACE,
        "expect": [{"silence": "feed", "to": "n2", "at_most": "15s"}],
    },
    "the scenario states the default": {
        **GUESS,
        "network": network("cisco-catalyst", unregistered="flood"),
        "traffic": {"feed": {**STREAM, "receivers": "n2"}},
    },
    "a symptom is the evidence for the profile": {
        **GUESS,
        "role": "fault",
        "network": network("juniper-ex"),
        "expect": [{"stops": "feed", "between": ["250s", "270s"]}],
    },
    "the scenario states the loss of unicast": filtered_mesh(DROPS_UNICAST, {**LOSES, "by": "unicast"}),
    "the stated loss of multicast covers the unicast": filtered_mesh(DROPS_ALL, LOSES),
    "the scenario states the dead link": {
        **DEAD_LINK,
        "expect": [{"cluster": "ha", "at": "10s", "links": "down"}],
    },
    "the author has disabled snooping beside a querier": {
        "network": network("juniper-ex", querier="on", snooping="off"),
        "expect": [DELIVERS],
    },
    "a setting without an effect is the fault": {
        "role": "fault",
        "duration": "300s",
        "network": with_router("rfc-4541") | network("rfc-4541", mld={"snooping": "on"}),
        "traffic": {"feed": {**STREAM, "group": "ff15::1"}},
        "expect": [{"stops": "feed", "between": ["240s", "280s"]}],
    },
    "a switch has no profile": {
        "network": {**network(), "switches": {"sw": {}}},
        "expect": [{**DELIVERS, "until": "10s"}],
    },
    "only a repair follows the expectations": {
        "timeline": [{"at": "2s", "link_down": "n3"}, {"at": "8s", "link_up": "n3"}],
        "expect": [{**DELIVERS, "to": "n2", "until": "5s"}],
    },
    "the fix also works with the discarded rule": with_fix(
        rules(DROPS_ALL), rules("-I INPUT -d 239.1.1.1 -j ACCEPT")
    ),
    "smaller datagrams are the only change": LARGE | with_fix(small_ports(1000), SMALLER),
    "the fix also works with the larger datagrams": LARGE
    | with_fix(small_ports(1000), SMALLER | small_ports(1500)),
    "the early check still holds later": {
        **WITHHELD["early-check ha"],
        "traffic": {"ha": {**KNET, "corosync": ["n1", "n2"]}},
        "timeline": [{"at": "9s", "set": {"switch": "sw", "snooping": "off"}}],
        "network": network("class-c"),
    },
}


def assessed(keys):
    variant, plan = planned(**keys)
    return reviewed_outcome(predict(plan), variant)


def written(folder, keys):
    file = folder / "a.scenario.yaml"
    data = {"scenario": "A test", "network": network(), "traffic": {"feed": STREAM}, **keys}
    file.write_text(yaml.safe_dump(json.loads(json.dumps(data))), encoding="utf-8")
    return str(file)


@pytest.mark.parametrize("finding", WITHHELD)
def test_counterexample_withholds_the_pass_until_its_subject_is_accepted(finding):
    outcome = assessed(WITHHELD[finding])
    (entry,) = narrowest_entries(outcome.counterexamples, "intended")
    assert outcome.exit_code is ExitCode.UNVERIFIED
    assert f"{entry.code} {entry.subject}" == finding.partition(" (")[0]
    blanket = {"code": entry.code.value, "why": "intended"}
    assert assessed({**WITHHELD[finding], "accept": [blanket]}).exit_code is ExitCode.UNVERIFIED
    accepted = assessed({**WITHHELD[finding], "accept": [entry.as_data()]})
    assert all(item.code is not entry.code or item.parameter("setting") for item in accepted.counterexamples)
    assert accepted.accepted == (entry,)


@pytest.mark.parametrize("case", PASSED)
def test_assumption_without_a_counterexample_withholds_nothing(case):
    outcome = assessed(PASSED[case])
    assert (outcome.exit_code, outcome.counterexamples) == (ExitCode.PASSED, ())


@pytest.mark.parametrize("entry", [{}, {"subject": "repaired"}])
def test_fix_that_fails_with_the_whole_fault_is_a_failure_that_no_subject_accepts(entry):
    fault = {
        "role": "fault",
        "timeline": [{"at": "1s", "link_down": "n3"}],
        "expect": [{**LOSES, "from": "2s"}],
    }
    fix = {"role": "fix", "network": {"mtu": 9000}, "expect": [DELIVERS]}
    accept = [{"code": "unproved-fix", "why": "intended", **entry}]
    assert (
        assessed({"variants": {"broken": fault, "repaired": fix}, "accept": accept}).exit_code
        is ExitCode.FAILED
    )


def test_loss_from_one_of_two_senders_that_a_fix_only_postpones_is_a_remaining_symptom():
    fault = {"timeline": [{"at": "1s", "name": "cut", "link_down": "n3"}]}
    fix = {
        "timeline": [
            {"replace": "cut", "with": {"at": "8s", "partition": {"from": "n1", "to": "n3"}}},
        ],
        "expect": [{**DELIVERS, "to": "n2"}],
    }
    symptom = {**LOSES, "from": "2s", "until": "5s"}
    keys = {"traffic": {"feed": {**STREAM, "senders": ["n1", "n2"]}}} | with_fix(fault, fix, symptom)
    assert Code.REMAINING_SYMPTOM in {item.code for item in assessed(keys).counterexamples}


@pytest.mark.parametrize("keys", [EXPIRY, RACE, GUESS], ids=["time", "seed", "value"])
def test_printed_command_reproduces_the_failure(tmp_path, capsys, keys):
    (finding,) = mcast.predict(written(tmp_path, keys)).outcome.counterexamples
    execute([*shlex.split(finding.parameter("reproduce"))[1:], "--json"])
    assert '"status": "failed"' in capsys.readouterr().out


def test_every_front_end_withholds_the_same_pass(tmp_path, capsys):
    file, runs, report = written(tmp_path, RACE), tmp_path / "runs", tmp_path / "junit.xml"

    def result(*words):
        code = execute([*map(str, words), "--json"])
        data = json.loads(capsys.readouterr().out)
        return code, data["status"], [item["code"] for item in data["counterexamples"]]

    expected = ExitCode.UNVERIFIED, "unverified", ["random-outcome"]
    assert result("predict", file) == expected
    assert result("run", file, "--backend", "model", "--folder", runs, "--junit", report) == expected
    assert "<failure" in report.read_text(encoding="utf-8")
    (run,) = (folder for folder in runs.iterdir() if folder.is_dir())
    assert result("judge", run) == result("judge", run, "--expectations", file) == expected
    assert mcast.predict(file).outcome.exit_code is ExitCode.UNVERIFIED
    assert mcast.run_scenario(file, "model", folder=runs).exit_code is ExitCode.UNVERIFIED
    execute(["what-if", file, "--vary", "seed=1", "--json"])
    (row,) = json.loads(capsys.readouterr().out)["variants"][0]["rows"]
    assert [cell["status"] for cell in row["outcomes"]] == ["unverified"]


def test_strict_api_withholds_a_pass_for_any_open_assumption(tmp_path):
    file = written(tmp_path, PASSED["a switch has no profile"])
    assert mcast.predict(file).outcome.exit_code is ExitCode.PASSED
    assert mcast.predict(file, strict=True).outcome.exit_code is ExitCode.UNVERIFIED


@pytest.mark.parametrize(
    ("status", "code", "is_pass"),
    [
        (Status.PASSED, Code.RAPID_CONVERGENCE, True),
        (Status.PASSED, Code.BOOT_ERROR, False),
        (Status.INCONCLUSIVE, Code.RAPID_CONVERGENCE, False),
        (Status.FAILED, Code.RAPID_CONVERGENCE, False),
    ],
)
def test_expectation_of_a_python_test_passes_only_if_it_is_met_without_a_counterexample(
    status, code, is_pass
):
    outcome = assessed({"expect": [DELIVERS]})
    verdict = replace(
        outcome.verdicts[0], status=status, assumptions=(code.assumption(file="a", reason="b"),)
    )
    try:
        require_pass(replace(outcome, verdicts=(verdict,), status=status), "expect()")
    except mcast.LabFailure:
        assert not is_pass
    else:
        assert is_pass


@pytest.mark.parametrize(
    ("code", "parameters", "expected"),
    [
        (Code.BOOT_ERROR, {}, True),
        (Code.HOST_LOAD, {}, True),
        (Code.MLAG_PEER_LINK, {}, True),
        (Code.UNEXPECTED_FENCING, {}, True),
        (Code.UNEXPECTED_STALL, {}, True),
        (Code.BUILT_IN_PROGRAM, {"subject": "other-address"}, True),
        (Code.BUILT_IN_PROGRAM, {"subject": "knet-pause"}, False),
        (Code.NODE_PLACEMENT, {"withholds": "pass"}, True),
        (Code.QUERIER, {"withholds": "failure"}, False),
        (Code.SNOOPING_STATE, {"reversed_by": "another-cause"}, True),
        (Code.PROFILE_VALUE, {"reversed_by": "unregistered: drop"}, False),
        (Code.RANDOM_OUTCOME, {}, False),
        (Code.IDLE_WINDOW, {}, False),
    ],
)
def test_finding_is_a_counterexample_by_its_code_and_parameters(code, parameters, expected):
    assert is_counterexample(code.assumption(file="a", reason="b", **parameters)) is expected


@pytest.mark.parametrize(
    ("claim", "expected"), [(Claim.AUDIT, True), (Claim.CHANGE, True), (Claim.DIAGNOSIS, False)]
)
def test_site_tools_exempt_an_unstable_ring_only_as_a_reproduced_fault(claim, expected):
    finding = Code.BUILT_IN_PROGRAM.assumption(file="a", reason="b", subject="unstable-ring")
    assert can_hide_failure(finding, Context(claim)) is expected


@pytest.mark.parametrize("claim", list(Claim))
def test_site_tools_exempt_no_counterexample(claim):
    findings = [as_counterexample(code.assumption(file="a", reason="b")) for code in Code]
    assert all(can_hide_failure(finding, Context(claim)) for finding in findings)


@pytest.mark.parametrize(
    ("setting", "value", "has_restart", "expected"),
    [
        ("membership_interval", 130.0, False, True),
        ("membership_interval", 40.0, False, False),
        ("router_port_interval", 0.0, False, True),
        ("querier_defaults.start_delay", 60.0, False, False),
        ("querier_defaults.start_delay", 60.0, True, True),
        ("unregistered", "drop", False, False),
        ("unregistered", "flood", False, True),
    ],
)
def test_only_plausible_defaults_are_tried(setting, value, has_restart, expected):
    _, plan = planned(**{**RACE, "timeline": RACE["timeline"] if has_restart else []})
    assert is_plausible(plan, setting, value) is expected
