"""The planner reports each cluster setting that it ignores, with its line in the scenario file."""

import json

import pytest

from _mcast.config.corosync_keys import KEYS, Key, KeyUse
from _mcast.engine.runner import plan_file
from _mcast.engine.runner.predict import predict
from _mcast.errors import ExitCode, ScenarioError
from _mcast.plan.build import build_all
from tests.unit.plan.embedded_config import embedded

HEAD = """\
scenario: A cluster of three
source: a test
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 3, on: sw1}}
expect:
  - {cluster: ring, at: 10s, ring: whole, quorate: all}
traffic:
  ring:
    corosync: all
"""


def corosync_conf(totem="", quorum="", node="", transport="udpu", rest=""):
    nodes = "".join(
        f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.77.0.{n}\n{node}\n}}\n" for n in (1, 2, 3)
    )
    return (
        f"totem {{\nversion: 2\ncluster_name: c\n{transport and f'transport: {transport}'}\n{totem}\n}}\n"
        f"nodelist {{\n{nodes}}}\nquorum {{\nprovider: corosync_votequorum\n{quorum}\n}}\n{rest}\n"
    )


@pytest.fixture
def plan_of(tmp_path):
    def build(text):
        path = tmp_path / "cluster.scenario.yaml"
        path.write_text(text, encoding="utf-8")
        return build_all(path)[0]

    return build


@pytest.fixture
def reported(plan_of):
    """Return a function that maps each reported line of the scenario file to its reasons."""

    def report(text):
        lines, found = text.splitlines(), {}
        for assumption in plan_of(text).assumptions:
            line = lines[assumption.line - 1].strip()
            found[line] = f"{found.get(line, '')} {assumption.reason}"
        return found

    return report


def test_a_fully_modelled_configuration_has_no_assumptions(reported):
    harmless = corosync_conf(
        totem="token: 2000\nconfig_version: 7\nlink_mode: passive\nip_version: ipv4-6\nsecauth: off",
        quorum="wait_for_all: 0",
        rest="logging {\nto_syslog: yes\nlogger_subsys {\nsubsys: QUORUM\n}\n}",
    )
    assert reported(HEAD + embedded(harmless)) == {}


@pytest.mark.parametrize(
    ("part", "lines", "reason"),
    [
        ("node", "ring1_addr: 10.9.0.1", "link 1 is not simulated"),
        ("totem", "interface {\nlinknumber: 1\n}", "link 1 is not simulated"),
        ("totem", "knet_compression_model: zlib", "not modelled"),
        ("totem", "heartbeat_failures_allowed: 3", "not modelled"),
        ("totem", "tokn: 5000", 'did you mean "token"'),
        ("totem", "ip_version: ipv6", "IPv4"),
        ("quorum", "expected_votes_tracking: 1", "not modelled"),
        ("quorum", "device {\nmodel: net\nnet {\nhost: 10.9.9.9\n}\n}", "no node in the scenario has this"),
        ("rest", "qourum {\ntwo_node: 1\n}", "section is not modelled"),
        ("rest", "token: 5000", "not recognised"),
    ],
)
def test_an_ignored_setting_is_reported_at_its_line(reported, part, lines, reason):
    found = reported(HEAD + embedded(corosync_conf(**{part: lines}, transport="knet")))
    ((line, reasons),) = found.items()
    assert line in lines.splitlines()
    assert reason in reasons


@pytest.mark.parametrize(
    ("settings", "line"),
    [
        ({"totem": "consensus: 40"}, "consensus: 40"),
        ({"totem": "link_mode: pasive"}, "link_mode: pasive"),
        ({"totem": "crypto_cipher: aes256\ncrypto_hash: sha256"}, "crypto_cipher: aes256"),
        ({"totem": "crypto_cipher: aes256", "transport": "knet"}, "crypto_cipher: aes256"),
        ({"totem": "interface {\nlinknumber: 0\nttl: 5\n}"}, "ttl: 5"),
        ({"node": "ring1_addr: 10.9.0.1"}, "transport: udpu"),
        ({"quorum": "provider: corosync_voteqourum"}, "provider: corosync_voteqourum"),
        ({"totem": "downcheck: 5"}, "downcheck: 5"),
        ({"totem": "interface {\nlinknumber: 0\nknet_link_priority: 5\n}"}, "knet_link_priority: 5"),
        ({"rest": "uidgid {\nuser: 1\n}"}, "user: 1"),
        ({"quorum": "wait_for_all: yes"}, "wait_for_all: yes"),
        ({"quorum": "last_man_standing: 1\ndevice {\nmodel: net\n}"}, "last_man_standing: 1"),
        ({"rest": "system {\nsched_rr: on\n}"}, "sched_rr: on"),
    ],
)
def test_a_configuration_that_corosync_rejects_is_an_error(plan_of, settings, line):
    config = corosync_conf(**settings)
    number = config.splitlines().index(line) + 1
    with pytest.raises(
        ScenarioError, match=f"line {number} of the cluster configuration: corosync would not"
    ):
        plan_of(HEAD + embedded(config))


def test_an_address_that_no_node_has_is_reported(reported):
    config = corosync_conf(totem="cluster_uuid: 0a1b2c").replace("10.77.0.3", "10.77.0.33")
    ((line, reason),) = reported(HEAD + embedded(config)).items()
    assert line == "ring0_addr: 10.77.0.33"
    assert "would not join" in reason


def test_knet_requires_node_ids(plan_of):
    config = corosync_conf(transport="knet").replace("nodeid: 2\n", "")
    with pytest.raises(ScenarioError, match="requires a nodeid"):
        plan_of(HEAD + embedded(config))


def test_encryption_is_valid_without_knet_in_a_file_for_corosync_2(reported):
    config = corosync_conf(totem="secauth: on\ninterface {\nringnumber: 0\n}", transport="udp")
    assert reported(HEAD + embedded(config)) == {}


def test_a_new_known_key_is_reported_until_a_rule_covers_it(reported, monkeypatch):
    monkeypatch.setitem(KEYS["totem"], "future_option", Key(KeyUse.UNMODELLED))
    assert set(reported(HEAD + embedded(corosync_conf(totem="future_option: 1")))) == {"future_option: 1"}


def test_a_key_that_the_transport_ignores_is_reported(reported):
    assert "no effect with the udp transport" in reported(HEAD + "    knet_mtu: 1400\n")["knet_mtu: 1400"]


def test_a_default_transport_is_reported(reported):
    assert "knet is assumed" in reported(HEAD + embedded(corosync_conf(transport="")))["config: |"]
    old = corosync_conf(transport="", totem="interface {\nringnumber: 0\n}")
    assert "multicast is assumed, as in corosync 2" in reported(HEAD + embedded(old))["config: |"]


@pytest.mark.parametrize(
    ("common", "own", "reason"),
    [
        ("secauth: on", "secauth: off", "encryption differs"),
        ("key: first-zebra", "key: second-zebra", "encryption differs"),
        ("config_version: 2", "config_version: 1", "config_version"),
    ],
)
def test_a_node_with_incompatible_settings_is_reported(reported, plan_of, common, own, reason):
    text = HEAD + embedded(corosync_conf(totem=f"{common}\nrrp_mode: none"))
    text += "    except:\n      n3:\n" + embedded(corosync_conf(totem=f"{own}\nrrp_mode: none"), 8)
    assert reason in reported(text)[own.splitlines()[0]]
    assert "zebra" not in plan_file.dump(plan_of(text))


def test_secrets_under_unknown_keys_are_not_quoted(plan_of):
    config = corosync_conf(totem="kye: zebra", quorum="device {\nnet {\npassword: zebra\n}\n}")
    plan = plan_of(HEAD + embedded(config))
    assert [assumption.text for assumption in plan.assumptions] == ["kye", "password"]
    assert "zebra" not in plan_file.dump(plan)


def test_a_quoted_configuration_is_reported_at_its_key(plan_of):
    config = json.dumps(corosync_conf(totem="send_join: 80"))
    (assumption,) = plan_of(f"{HEAD}    config: {config}\nseed: 2\n").assumptions
    assert assumption.line == HEAD.count("\n") + 1


def test_ignored_cluster_conf_elements_are_reported(reported):
    config = """\
<cluster name="c" config_version="2">
<cman transport="udpb"/>
<totem token="3000" tokn="1"/>
<quorumd label="disk" votes="2"/>
<clusternodes>
<clusternode name="a" nodeid="1"><fence><method name="1"/></fence></clusternode>
<clusternode name="b" nodeid="2"/>
<clusternode name="c" nodeid="3">
<altname name="c2"/>
</clusternode>
</clusternodes>
<fencedevices><fencedevice name="ipmi" passwd="zebra"/></fencedevices>
</cluster>
"""
    found = reported(HEAD + embedded(config))
    assert [line.split()[0] for line in found] == ["<totem", "<quorumd", "<altname"]


def predicted_reasons(plan):
    return " ".join(assumption.reason for assumption in predict(plan).outcome.assumptions)


def test_a_setting_is_ignored_only_where_the_installed_corosync_does_not_run(plan_of):
    plan = plan_of(HEAD + "    tool: system\n" + embedded(corosync_conf(totem="send_join: 80")))
    assert plan.assumptions == ()
    assert ("totem.send_join", "80") in plan.tools[0].verbatim
    assert "cannot run an installed program" in predicted_reasons(plan)
    assert "this cluster setting is not modelled" in predicted_reasons(plan)


def test_a_short_token_at_a_high_speed_needs_no_assumption(plan_of):
    plan = plan_of(f"{HEAD}    transport: udpu\n    token: 1s\nspeed: 100\n")
    assert "token timeout" not in predicted_reasons(plan)


@pytest.mark.parametrize(("at", "is_reported"), [("100s", False), ("300s", True)])
def test_the_built_in_node_is_reported_once_the_ring_loses_multicast(plan_of, at, is_reported):
    text = HEAD.replace("class-d", "class-c").replace("at: 10s", f"at: {at}") + "speed: 100\n"
    assert ("multicast loss" in predicted_reasons(plan_of(text))) is is_reported


def test_remedy_for_a_missing_transport_removes_the_guess(reported):
    text = HEAD + embedded(corosync_conf(totem="interface {\nringnumber: 0\n}", transport=""))
    assert 'set "transport: udp"' in reported(text)["config: |"]
    assert not reported(text + "    transport: udp\n")


@pytest.mark.parametrize(
    ("count", "settings", "is_reported"),
    [
        (3, "    token: 10s\n    consensus: 11s\n", True),
        (3, "    token: 10s\n    consensus: 12s\n", False),
        (2, "    token: 10s\n    consensus: 5s\n", False),
        (3, "    consensus: 5s\n    except: {n2: {token: 10s}}\n", True),
        (3, embedded(corosync_conf(totem="token: 10000\nconsensus: 12000")), True),
        (3, embedded(corosync_conf(totem="token: 10000\nconsensus: 12780")), False),
    ],
)
def test_a_short_consensus_timeout_is_reported(plan_of, count, settings, is_reported):
    plan = plan_of(HEAD.replace("count: 3", f"count: {count}") + settings)
    assert sum("consensus timeout" in found.reason for found in plan.assumptions) == is_reported


@pytest.mark.parametrize(("high_bit", "expected"), [("no", 3232237321), ("yes", 1084753673)])
def test_a_missing_node_id_is_derived_from_the_address(plan_of, high_bit, expected):
    # Corosync 3.1.7 logs these IDs for the address 192.168.7.9.
    config = corosync_conf(totem=f"clear_node_high_bit: {high_bit}")
    config = config.replace("nodeid: 1\nring0_addr: 10.77.0.1", "ring0_addr: 192.168.7.9")
    (tool,) = plan_of(HEAD + embedded(config)).tools
    assert tool.node_ids == (expected, 2, 3)


def test_a_node_id_that_cannot_be_derived_is_reported(reported):
    config = corosync_conf().replace("nodeid: 2\nring0_addr: 10.77.0.2", "ring0_addr: n2")
    assert "numbered from 1" in reported(HEAD + embedded(config))["node {"]


def test_knet_link_settings_are_reported_with_another_transport(reported):
    found = reported(HEAD + "    transport: udpu\n    links: {0: {priority: 5, port: 5415}}\n")
    assert [reason.strip() for reason in found.values()] == ["priority has no effect with the udpu transport"]


@pytest.mark.parametrize(("group", "version"), [("ff15::17", 6), ("239.1.2.3", 4)])
def test_group_of_the_embedded_configuration_selects_the_ip_version(plan_of, group, version):
    interface = f"interface {{\nlinknumber: 0\nmcastaddr: {group}\n}}"
    config = corosync_conf(f"ip_version: ipv{version}\n{interface}", transport="udp")
    plan = plan_of(HEAD + embedded(config.replace("10.77.0.", "fd77::") if version == 6 else config))
    assert (plan.host("n1").address6 is not None) == (version == 6)
    assert predict(plan).outcome.exit_code is ExitCode.PASSED
