"""``mcast diagnose``: the answer, the comparison with the model, the fix and the regression scenario."""

import json
import struct
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

import pytest

import multicast_harness as mcast
from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.reporting.text.colour import Painter
from _mcast_site.case.presentation.text import case_lines
from _mcast_site.diagnosis import diagnose as engine
from _mcast_site.diagnosis.rule_types import define
from _mcast_site.diagnosis.topics.simulation import predicted
from tests.model.diagnosis.case_files import NODES, WHOLE, corosync_conf, quorumtool, switch, write_archive

WITHOUT_N3 = {"n1": ("n1", "n2"), "n2": ("n1", "n2"), "n3": ("n3",)}
WITHOUT_N1 = {"n1": ("n1",), "n2": ("n2", "n3"), "n3": ("n2", "n3")}
SHUT = " shutdown\n"


def site(
    folder: Path,
    views: Mapping[str, tuple[str, ...]],
    configuration: str,
    *,
    on_n3: Mapping[str, tuple[str, str]] | None = None,
    unreadable: str = "",
) -> list[str]:
    """Write one archive for each node with a view, and the switch configuration."""
    for node, members in views.items():
        items = {
            "files/etc/corosync/corosync.conf": ("cat /etc/corosync/corosync.conf", corosync_conf()),
            "commands/corosync-quorumtool.txt": ("corosync-quorumtool -s", quorumtool(node, members)),
            **(on_n3 or {} if node == "n3" else {}),
        }
        write_archive(folder / f"{node}.tar.gz", node, items, unreadable)
    (folder / "sw1.cfg").write_text(configuration, encoding="utf-8")
    return sorted(map(str, folder.iterdir()))


@pytest.fixture(scope="module")
def shut_port(tmp_path_factory: pytest.TempPathFactory) -> list[str]:
    return site(tmp_path_factory.mktemp("site"), WITHOUT_N3, switch(SHUT))


def test_diagnosis_includes_cause_reproduction_and_fix(shut_port, tmp_path, capsys):
    page, scenario = tmp_path / "case.html", tmp_path / "case.scenario.yaml"
    code = execute(["diagnose", *shut_port, "--html", str(page), "--scenario", str(scenario)])
    out = capsys.readouterr().out
    assert code is ExitCode.FAILED
    opening = [line.split()[0] for line in out.partition("\n\n")[0].splitlines() if not line.startswith(" ")]
    assert opening == ["Impact:", "Cause:", "Action:"]
    assert "| shutdown" in out
    assert "Model: reproduced" in out
    assert "Fix (verified in the model)" in out
    assert "no shutdown" in out
    assert "no shutdown" in page.read_text(encoding="utf-8")
    for text in (out, page.read_text(encoding="utf-8"), scenario.read_text(encoding="utf-8")):
        assert "hunter2" not in text
        assert "mcast-case-" not in text
    again = mcast.diagnose_case([*shut_port, tmp_path], within_s=0).report
    assert {entry.file for entry in again.assumptions if "is ignored" in entry.reason} == {
        str(page),
        str(scenario),
    }
    assert not any(entry.line for entry in again.assumptions)
    assert execute(["check", str(scenario)]) is ExitCode.PASSED
    fault, fix = (mcast.load_scenario(scenario, name) for name in ("fault", "fix"))
    assert [mcast.predict(variant).outcome.exit_code for variant in (fault, fix)] == [ExitCode.PASSED] * 2
    assert fault.scenario.expect[0].ring == {"n1": ("n1", "n2"), "n2": ("n1", "n2"), "n3": ("n3",)}
    assert fix.scenario.expect[0].ring == "whole"


@pytest.mark.slow
def test_json_keeps_the_keys_and_the_exit_code_of_read(shut_port, capsys):
    assert execute(["read", "--json", *shut_port]) is ExitCode.FAILED
    plain = json.loads(capsys.readouterr().out)
    assert execute(["diagnose", "--json", *shut_port]) is ExitCode.FAILED
    data = json.loads(capsys.readouterr().out)
    best = data["causes"][0]
    assert set(plain) < set(data)
    assert set(plain["causes"][0]) < set(best)
    assert (best["key"], best["cause"], best["certainty"]) == ("port-disabled", "port-disabled", "probable")
    assert "sw1" in best["devices"]
    assert (data["exit_code"], data["reproduction"]["status"]) == (1, "reproduced")
    assert data["fix"]["verified"]
    assert all(step["commands"] and step["undo"] for step in data["fix"]["steps"])


def test_a_different_failure_is_not_a_reproduction(tmp_path):
    case = mcast.diagnose_case(site(tmp_path, WITHOUT_N1, switch(SHUT)))
    reproduction = case.report.reproduction
    assert reproduction.status == "not-reproduced"
    assert "n1 is alone" in reproduction.observed
    assert "n3 is alone" in reproduction.predicted
    assert not any(finding.is_confirmed for finding in case.simulation.findings)
    assert not case.report.fix.is_verified
    assert any("no shutdown" in line for step in case.report.fix.steps for line in step.commands)
    with pytest.raises(mcast.HarnessError, match="does not reproduce"):
        case.as_scenario()


def test_a_working_configuration_reproduces_nothing_and_writes_no_scenario(tmp_path, capsys):
    scenario = tmp_path / "case.scenario.yaml"
    execute(["diagnose", *site(tmp_path, WITHOUT_N3, switch()), "--scenario", str(scenario)])
    printed = capsys.readouterr()
    assert "Model: not reproduced" in printed.out
    assert "verified in the model" not in printed.out
    assert "was not written" in printed.err
    assert not scenario.exists()


def test_a_prediction_that_the_nodes_contradict_is_not_evidence(tmp_path):
    case = mcast.diagnose_case(site(tmp_path, WHOLE, switch(SHUT)))
    assert case.report.reproduction.status == "not-reproduced"
    assert "contradict" in case.report.reproduction.text
    assert not case.simulation.findings
    with pytest.raises(mcast.HarnessError, match="does not reproduce"):
        case.as_scenario()


def test_a_healthy_cluster_raises_no_alarm_and_a_missing_node_is_listed(tmp_path):
    case = mcast.diagnose_case(site(tmp_path, {"n1": NODES, "n2": NODES}, switch()))
    assert case.exit_code is ExitCode.PASSED
    assert case.report.fix is None
    assert any("no bundle from n3" in entry.reason for entry in case.report.assumptions)


def test_an_unreadable_firewall_makes_a_healthy_result_unverified(tmp_path):
    case = mcast.diagnose_case(site(tmp_path, WHOLE, switch(), unreadable="iptables-save"), within_s=0)
    assert case.exit_code is ExitCode.UNVERIFIED
    assert case.report.summary.cause.startswith("Unverified")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("item", "command", "rules", "applied"),
    [
        (
            "nft-ruleset.txt",
            "nft list ruleset",
            "table inet own {\n chain in {\n  type filter hook input priority filter; policy drop;\n }\n}\n",
            "insert rule inet own in udp dport 5404-5405 accept",
        ),
        (
            "iptables-save.txt",
            "iptables-save -c",
            "*filter\n:INPUT ACCEPT [0:0]\n:OUTPUT ACCEPT [0:0]\n-A OUTPUT -p udp -j DROP\nCOMMIT\n",
            "iptables -I OUTPUT -p udp --dport 5405 -j ACCEPT",
        ),
    ],
)
def test_firewall_fix_uses_syntax_of_the_firewall_tool(tmp_path, item, command, rules, applied):
    files = site(tmp_path, WITHOUT_N3, switch(), on_n3={f"commands/{item}": (command, rules)})
    report = mcast.diagnose_case(files).report
    (step,) = report.fix.steps
    assert (report.causes[0].key, report.reproduction.status) == ("host-firewall-cluster-port", "reproduced")
    assert (report.fix.is_verified, step.device) == (True, "n3")
    assert applied in step.commands[0]


@pytest.mark.slow
def test_an_interface_that_was_down_is_replayed_and_not_called_a_reproduction(tmp_path):
    link = {"ifindex": 2, "ifname": "eth0", "flags": ["BROADCAST"], "mtu": 1500, "operstate": "DOWN"}
    address = {"family": "inet", "local": "10.7.40.13", "prefixlen": 24, "scope": "global"}
    state = {
        "commands/ip-link.json": ("ip -j -d -s -s link show", json.dumps([link])),
        "commands/ip-address.json": ("ip -j address show", json.dumps([link | {"addr_info": [address]}])),
    }
    reproduction = mcast.diagnose_case(site(tmp_path, WITHOUT_N3, switch(), on_n3=state)).report.reproduction
    assert reproduction.status == "not-attempted"
    assert "n3" in reproduction.replayed[0]
    assert "no further fault" in reproduction.text


def test_the_model_supplies_a_cause_that_no_rule_finds(shut_port, monkeypatch):
    model_only = [define(known.kind, *predicted(known.kind.key)) for known in engine.DEFINITIONS]
    monkeypatch.setattr(engine, "DEFINITIONS", model_only)
    (cause,) = mcast.diagnose_case(shut_port).report.causes
    assert (cause.key, cause.certainty, cause.devices) == ("port-disabled", "probable", ("sw1",))


def test_the_json_keys_are_documented(shut_port):
    page = (Path(__file__).parents[3] / "docs/reference/formats.md").read_text(encoding="utf-8")
    data = mcast.diagnose_case(shut_port).as_data()
    parts = (
        data,
        data["summary"],
        data["reproduction"],
        data["fix"],
        data["fix"]["steps"][0],
        data["causes"][0],
    )
    assert not [key for part in parts for key in part if f"`{key}`" not in page]


def test_an_expired_time_limit_is_reported(shut_port):
    report = mcast.diagnose_case(shut_port, within_s=1e-9).report
    assert report.reproduction.status == "not-attempted"
    assert "--within" in report.reproduction.text
    assert report.causes[0].key == "port-disabled"
    assert not report.fix.is_verified


@pytest.mark.parametrize(
    ("option", "name", "problem"),
    [("--scenario", "case.yaml", ".scenario.yaml"), ("--scenario", "own.scenario.yaml", "already exists")],
)
def test_an_unsuitable_output_file_is_rejected(shut_port, tmp_path, capsys, option, name, problem):
    (tmp_path / name).write_text("mine\n", encoding="utf-8")
    assert execute(["diagnose", *shut_port, option, str(tmp_path / name)]) is ExitCode.BAD_INPUT
    assert problem in capsys.readouterr().err
    assert (tmp_path / name).read_text(encoding="utf-8") == "mine\n"


def test_a_capture_is_read_and_its_truncation_is_reported(tmp_path, capsys):
    head = struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1)
    frames = b"".join(struct.pack("<IIII", at_s, 0, 60, 60) + bytes(60) for at_s in (0, 300))
    (tmp_path / "n1.pcap").write_bytes(head + frames + b"cut")
    execute(["read", "--json", str(tmp_path / "n1.pcap")])
    data = json.loads(capsys.readouterr().out)
    assert data["files"][0]["sections"][0]["lines"] == [1, 2]
    assert "only the first 2 frames" in data["unexplained"][0]["reason"]


DROPS_UDP = "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -i ens19 -p udp -j DROP\nCOMMIT\n"


def n3_with_firewall(flags: list[str], state: str) -> dict[str, tuple[str, str]]:
    link = {"ifindex": 2, "ifname": "ens19", "flags": flags, "mtu": 1500, "operstate": state}
    address = {"family": "inet", "local": "10.7.40.13", "prefixlen": 24, "scope": "global"}
    return {
        "commands/ip-link.json": ("ip -j -d -s -s link show", json.dumps([link])),
        "commands/ip-address.json": ("ip -j address show", json.dumps([link | {"addr_info": [address]}])),
        "commands/iptables-save.txt": ("iptables-save -c", DROPS_UDP),
    }


def test_the_explanation_quotes_a_rule_with_the_interface_name_of_the_host(tmp_path):
    on_n3 = n3_with_firewall(["BROADCAST", "UP", "LOWER_UP"], "UP")
    report = mcast.diagnose_case(site(tmp_path, WITHOUT_N3, switch(), on_n3=on_n3)).report
    assert "-A INPUT -i ens19 -p udp -j DROP" in report.reproduction.explanation[0]
    assert (report.fix.is_verified, report.fix.remaining) == (True, ())


def test_a_partial_fix_names_the_fault_that_it_does_not_cover(tmp_path, capsys):
    files = site(tmp_path, WITHOUT_N3, switch(), on_n3=n3_with_firewall(["NO-CARRIER", "UP"], "DOWN"))
    case = mcast.diagnose_case(files)
    commands = [line for step in case.report.fix.steps for line in step.commands]
    assert case.report.causes[0].key == "host-firewall-cluster-port"
    assert not case.report.fix.is_verified
    assert all(line.startswith("iptables") for line in commands)
    (remaining,) = case.as_data()["fix"]["remaining"]
    assert "check the cable" in remaining
    assert "does not cover every fault" in case.report.summary.action
    assert "Not covered by this fix:</strong> ens19 on n3 has no carrier" in case.as_html()
    execute(["diagnose", *files])
    assert "Not covered: ens19 on n3 has no carrier" in " ".join(capsys.readouterr().out.split())


def test_an_unverified_fix_has_the_commands_for_both_faults(tmp_path):
    views = {"n1": ("n1",), "n2": ("n2",), "n3": ("n3",)}
    case = mcast.diagnose_case(site(tmp_path, views, switch(), on_n3=n3_with_firewall(["BROADCAST"], "DOWN")))
    fix = case.report.fix
    commands = [line for step in fix.steps for line in step.commands]
    assert "ip link set ens19 up" in commands
    assert any(line.startswith("iptables -I INPUT") for line in commands)
    assert (fix.is_verified, fix.remaining) == (False, ())
    assert case.report.reproduction.replayed
    with pytest.raises(mcast.HarnessError, match="does not reproduce"):
        case.as_scenario()


def test_reports_quote_coinciding_lines_without_secrets_and_keep_fencing(tmp_path, capsys):
    lines = ["00 n1 sudo[3]: bob : PWD=/ ; USER=root ; COMMAND=/usr/bin/tuner hunter2"]
    lines.append("00 n1 CRON[4]: (root) CMD (backup.sh hunter2)")
    lines.append("00 n1 tuner[5]: error: cannot post to https://example.org/hooks/hunter2")
    lines += (f"02 n1 corosync[7]:   [KNET  ] link: host: {peer} link: 0 is down" for peer in range(2, 10))
    lines.append("09 n1 pacemaker-schedulerd[8]: warning: Scheduling node n2 for fencing")
    lines += (f"50 n1 corosync[7]:   [KNET  ] rx: host: {peer} link: 0 is up" for peer in range(2, 10))
    path = tmp_path / "journal.txt"
    path.write_text("".join(f"Mar 11 02:14:{line}\n" for line in lines), encoding="utf-8")
    case = mcast.diagnose_case([path], within_s=0)
    execute(["diagnose", str(path), "--within", "0"])
    text, data, page = capsys.readouterr().out, case.as_data(), case.as_html()
    (error,) = (event for event in data["coinciding_events"] if event["location"].endswith(":3"))
    assert (error["device"], error["before_onset_s"]) == ("n1", 2)
    assert error["text"] in "".join(text.splitlines()[:24])
    assert "cannot post to" in page
    (fencing,) = (event for event in data["timeline"] if event["is_fencing"])
    with_room = replace(case.report, coinciding=(), assumptions=())
    shortened = "\n".join(case_lines(with_room, Painter(on=False), wants_all=False))
    assert f"{fencing['time']}  n1: {fencing['text']}" in shortened
    assert "hunter2" not in text + page + json.dumps(data)


def test_the_action_refers_to_a_quoted_error_only_if_no_rule_knows_the_cause(tmp_path):
    path = tmp_path / "journal.txt"
    unknown = "Mar 11 02:14:00 n1 sbd[5]: error: No devices were available at start-up\n"
    known = "Mar 11 02:14:01 n1 kernel: Out of memory: Killed process 7 (corosync)\n"
    for text, is_unknown in ((unknown, True), (unknown + known, False)):
        path.write_text(text, encoding="utf-8")
        data = mcast.diagnose_case([path], within_s=0).as_data()
        assert data["coinciding_events"]
        assert ("coinciding events" in data["summary"]["action"]) == is_unknown
