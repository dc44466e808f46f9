"""Unfinished procedures, short input and limits prevent an all-clear, and ordinary input does not."""

import io
import json

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.procedures import Procedure
from _mcast_site.ingest.outputs.log_stream import read_log
from _mcast_site.ingest.outputs.read import read
from multicast_harness import diagnose_case

RING = "corosync[7]: [TOTEM ] A new membership (1.a) was formed. Members joined: 3"
MEMBERS = "corosync[7]: [QUORUM] Members[3]: 1 2 3"
IDLE = "corosync[7]: [KNET  ] pmtud: Global data MTU changed to: 1397"
STOP = "corosync[7]: [MAIN  ] Node was shut down by a signal"
CONTROLLER = "pacemaker-controld[9]: notice: "
FENCE = f"{CONTROLLER}Requesting fencing (reboot) of node n3"
FENCED = f"{CONTROLLER}Peer n3 was terminated (reboot) by n2 on behalf of crmd.9: OK"
SEQUENCES = [
    (Procedure.SERVICE_SYNC, RING, MEMBERS),
    (Procedure.FORMATION, "corosync[7]: [TOTEM ] Initializing transport (Kronosnet).", MEMBERS),
    (
        Procedure.FIRST_QUORUM,
        "corosync[7]: [VOTEQ ] Waiting for all cluster members. Current votes: 1",
        "corosync[7]: [QUORUM] This node is within the primary component and will provide service.",
    ),
    (
        Procedure.DATA_SYNC,
        "pmxcfs[5]: [dcdb] notice: starting data syncronisation",
        "pmxcfs[5]: [dcdb] notice: all data is up to date",
    ),
    (
        Procedure.JOIN,
        f"{CONTROLLER}State transition S_STARTING -> S_PENDING",
        f"{CONTROLLER}State transition S_PENDING -> S_NOT_DC",
    ),
    (
        Procedure.TRANSITION,
        f"{CONTROLLER}State transition S_IDLE -> S_POLICY_ENGINE",
        f"{CONTROLLER}State transition S_TRANSITION_ENGINE -> S_IDLE",
    ),
    (
        Procedure.SHUTDOWN,
        "pacemakerd[8]: notice: Shutting down Pacemaker",
        "pacemakerd[8]: notice: Shutdown complete",
    ),
    (
        Procedure.OPERATION,
        f"{CONTROLLER}Requesting local execution of stop operation for db on n1",
        f"{CONTROLLER}Result of stop operation for db on n1: ok",
    ),
    (
        Procedure.OPERATION,
        "pve-ha-lrm[6]: stopping service vm:100 (timeout=60)",
        "pve-ha-lrm[6]: service status vm:100 stopped",
    ),
    (Procedure.FENCING, FENCE, FENCED),
    (
        Procedure.FENCING,
        "pve-ha-crm[4]: node 'n3': state changed from 'unknown' => 'fence'",
        "pve-ha-crm[4]: fencing: acknowledged - got agent lock for node 'n3'",
    ),
]
MASTER, BACKUP = (f"Keepalived_vrrp[3]: (web) Entering {state} STATE" for state in ("MASTER", "BACKUP"))
LINK_UP = "Keepalived_vrrp[3]: Netlink reports bond0 up"
STATUS = "Quorum information\nNodes: 3\nQuorate: Yes\nExpected votes: 3\nTotal votes: 3\n"


def log(*entries, host="n1"):
    return "".join(
        f"Mar {3 + at // 86400:2} {at // 3600 % 24:02}:{at // 60 % 60:02}:{at % 60:02} {host} {text}\n"
        for at, text in entries
    )


def omping(sent, received):
    return f"root@n1:~# omping -c {sent} -i 1 -q n1 n2\n" + "".join(
        f"n2 : {cast:>9}, xmt/rcv/%loss = {sent}/{count}/{100 - 100 * count // sent}%, "
        "min/avg/max/std-dev = 0.1/0.1/0.1/0.0\n"
        for cast, count in (("unicast", sent), ("multicast", received))
    )


def keys(reading):
    return [cause.key for cause in reading.faults]


def unfinished(reading):
    return [entry.start.procedure for entry in reading.facts.timeline.unfinished]


@pytest.fixture
def diagnose(tmp_path):
    def run(*texts, within_s=0):
        paths = [tmp_path / f"input{number}.txt" for number in range(len(texts))]
        for path, text in zip(paths, texts, strict=True):
            path.write_text(text, encoding="utf-8")
        return diagnose_case(paths, within_s=within_s, lab=False).reading

    return run


@pytest.mark.parametrize(("procedure", "start", "end"), SEQUENCES)
def test_procedure_prevents_an_all_clear_until_it_completes(diagnose, procedure, start, end):
    reading = diagnose(log((0, MEMBERS), (100, start)), STATUS)
    assert unfinished(reading) == [procedure]
    assert reading.exit_code is not ExitCode.PASSED
    assert reading.assessment.next_step
    assert unfinished(diagnose(log((0, MEMBERS), (100, start), (101, end)))) == []


@pytest.mark.parametrize(
    ("last", "is_stalled"),
    [((149, IDLE), True), ((130, IDLE), False), ((400, STOP), True), ((101, STOP), False)],
)
def test_synchronisation_stalls_after_its_time_limit(diagnose, last, is_stalled):
    assert ("procedure-stalled" in keys(diagnose(log((0, MEMBERS), (100, RING), last)))) == is_stalled


def test_log_without_any_completion_may_be_filtered_and_is_unverified(diagnose):
    assert diagnose(log((0, RING), (500, IDLE))).exit_code is ExitCode.UNVERIFIED


def test_rotated_log_completes_a_synchronisation_but_another_node_does_not(diagnose):
    assert not unfinished(diagnose(log((1, MEMBERS)), log((0, RING))))
    assert unfinished(diagnose(log((1, MEMBERS), host="n2"), log((0, RING))))


def test_any_node_completes_fencing_of_the_same_target(diagnose):
    assert not unfinished(diagnose(log((0, FENCE)), log((5, FENCED), host="n2")))
    assert unfinished(diagnose(log((0, FENCE), (5, FENCED.replace("n3", "n4")))))


@pytest.mark.parametrize("form", ["{1}", "09:30:03  {1}", "09:30:03 {0}{1}", "All nodes log `{1}` at night."])
@pytest.mark.parametrize(
    ("prefix", "message"),
    [
        ("watchdog-mux: ", "client (PID 20) watchdog expired - disable watchdog updates"),
        ("kernel: ", "vmbr0: received packet on nic0 with own address as source address"),
        ("pmxcfs: [status] crit: ", "cpg_send_message failed: 9"),
        ("corosync: [KNET  ] ", "link: host: 2 link: 0 is down"),
        ("corosync: [TOTEM ] ", "Retransmit List: 1a 1b"),
        ("crmd: notice: ", "Requesting fencing (reboot) of node n3"),
    ],
)
def test_shortened_message_gives_the_same_result(diagnose, form, prefix, message):
    full, short = diagnose(log((0, prefix + message))), diagnose(form.format(prefix, message))
    assert full.exit_code is not ExitCode.BAD_INPUT
    assert (short.exit_code, keys(short)) == (full.exit_code, keys(full))


@pytest.mark.parametrize(
    "text",
    ["curl: Connection refused", "configuration error: no upstream", "We never see `Members[3]: 1 2 3`."],
)
def test_generic_error_or_quoted_success_is_not_a_log_message(text):
    assert not read(text).facts


@pytest.mark.parametrize(("last", "is_fenced"), [(FENCED, True), (FENCE, False)])
def test_impact_calls_a_node_fenced_only_after_a_logged_success(diagnose, last, is_fenced):
    (incident,) = diagnose(log((0, FENCE), (5, last))).facts.timeline.current
    assert ("was fenced" in incident.impact) is is_fenced


def test_firewall_explains_blocked_cluster_messages(diagnose):
    reading = diagnose(
        log((0, "pmxcfs[5]: [status] crit: cpg_send_message failed: 9")),
        "root@n1:~# iptables -S\n-P INPUT DROP\n",
        "totem {\nversion: 2\ntransport: udpu\n}\n",
    )
    assert keys(reading)[0] == "host-firewall-cluster-port"
    assert not reading.unexplained


def test_brief_master_is_reported_unless_a_router_started(diagnose):
    brief = log((5, MASTER), (5, BACKUP))
    assert keys(diagnose(brief)) == ["vrrp-brief-master"]
    assert not keys(diagnose(log((1, "Keepalived[2]: Starting Keepalived v2.2.7")) + brief))


@pytest.mark.parametrize(
    ("other", "expected"),
    [
        ("", ["vrrp-master-after-link-up"]),
        (log((4, BACKUP), host="n2"), []),
        (
            log(
                (1, "Keepalived_vrrp[3]: (web) received lower priority (9) advert from 10.0.0.2 - discarding")
            ),
            [],
        ),
    ],
)
def test_takeover_after_link_up_is_reported_unless_it_preempts(diagnose, other, expected):
    assert keys(diagnose(log((0, LINK_UP), (0, BACKUP)) + other + log((4, MASTER)))) == expected


def test_unicast_routers_with_a_common_docker_address_are_healthy(diagnose):
    def router(own, peer, state):
        prompt = f"root@n{own}:~# "
        return (
            f"{prompt}cat /etc/keepalived/keepalived.conf\nvrrp_instance web {{\ninterface eth0\n"
            f"virtual_router_id 7\nunicast_peer {{\n10.0.0.{peer}\n}}\n"
            "virtual_ipaddress {\n10.0.0.9\n}\n}\n"
            f"{prompt}ip -br a\neth0 UP 10.0.0.{own}/24{' 10.0.0.9/32' * (state == MASTER)}\n"
            f"docker0 UP 172.17.0.1/16\n{prompt}sysctl -a\nnet.bridge.bridge-nf-call-iptables = 1\n"
            f"{prompt}iptables -S\n-P INPUT DROP\n-P FORWARD DROP\n-A INPUT -s 10.0.0.{peer}/32 -j ACCEPT\n"
            f"{prompt}journalctl\n{log((0, state), host=f'n{own}')}"
        )

    assert diagnose(router(1, 2, MASTER), router(2, 1, BACKUP)).exit_code is ExitCode.PASSED


@pytest.mark.parametrize("floods", [True, False])
def test_switch_that_floods_refutes_a_missing_querier(diagnose, floods):
    switch = (
        "leaf1#show ip igmp snooping\nGlobal IGMP Snooping configuration:\nIGMP snooping : Enabled\n"
        f"Vlan 30 :\nIGMP snooping : Enabled\nNew feature : On\nFlooding traffic to VLAN : {floods}\n"
        "leaf1#show igmp snooping querier\nVlan  IP Address  Version  Port\n"
    )
    assert ("snooping-without-querier" in keys(diagnose(switch, omping(600, 0)))) != floods
    assert [line.number for line in read(switch).unknown] == [6]


def storm_site(level, transport="udp"):
    ports = "".join(
        f"interface GigabitEthernet1/0/{n}\n description n{n}\n switchport mode access\n"
        f" storm-control multicast level {level}\n"
        for n in (1, 2, 3)
    )
    nodes = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in (1, 2, 3))
    return (
        f"hostname sw1\nno ip igmp snooping\n{ports}",
        f"totem {{\nversion: 2\ncluster_name: c\ntransport: {transport}\n}}\nnodelist {{\n{nodes}}}\n",
    )


def test_high_storm_control_level_is_one_assumption_only_if_the_cluster_works(diagnose):
    reading = diagnose(*storm_site("20.00"), STATUS)
    assert (reading.exit_code, len(reading.assumptions)) == (ExitCode.PASSED, 1)
    assert diagnose(*storm_site("pps 10"), STATUS).exit_code is ExitCode.UNVERIFIED


def test_low_storm_control_level_is_harmless_for_a_working_unicast_cluster(diagnose):
    site = storm_site("pps 10", "udpu")
    assert diagnose(*site, STATUS).exit_code is ExitCode.PASSED
    assert diagnose(*site).exit_code is ExitCode.UNVERIFIED


def test_low_storm_control_level_explains_retransmits_and_lists_the_guessed_ports(diagnose):
    reading = diagnose(*storm_site("pps 10"), log((0, "corosync[7]: [TOTEM ] Retransmit List: 1a")))
    assert keys(reading)[0] == "rate-limit"
    assert [entry.code.value for entry in reading.assumptions] == ["input-choice"]


def test_time_limit_of_the_model_prevents_an_all_clear(diagnose):
    reading = diagnose(*storm_site("20.00"), STATUS, within_s=1e-9)
    assert [entry.code.value for entry in reading.unexplained] == ["not-simulated"]


@pytest.mark.parametrize("text", [omping(10, 10), log((0, IDLE)), log((0, MASTER))])
def test_short_input_gets_the_next_command(diagnose, tmp_path, capsys, text):
    assert diagnose(text).exit_code is ExitCode.UNVERIFIED
    assert execute(["read", "--json", str(tmp_path / "input0.txt")]) is ExitCode.UNVERIFIED
    result = json.loads(capsys.readouterr().out)
    assert result["verdict"].startswith("inconclusive")
    assert result["next_step"]["command"]


def reaches_limit(output):
    gaps = review(FactIndex(output.facts), (), output.gaps).unexplained
    return any(gap.kind is GapKind.INCONCLUSIVE for gap in gaps)


@pytest.mark.parametrize(("interval_s", "expected"), [(60, True), (3600, False)])
def test_only_recent_skipped_events_prevent_an_all_clear(interval_s, expected):
    text = log(*((number * interval_s, BACKUP) for number in range(70)))
    assert reaches_limit(read_log(io.BytesIO(text.encode()), "log")) == expected


@pytest.mark.parametrize(("first_port", "expected"), [(5405, True), (5353, False)])
def test_skipped_firewall_entry_counts_only_if_its_flow_does_not_recur(first_port, expected):
    entry = "kernel: [UFW BLOCK] IN=eth0 OUT= SRC=10.0.0.2 DST=239.1.1.1 LEN=60 PROTO=UDP SPT=1 DPT={}"
    text = log(*enumerate(entry.format(port) for port in [first_port, *[5353] * 200]))
    assert reaches_limit(read_log(io.BytesIO(text.encode()), "log")) == expected


@pytest.mark.parametrize(("groups", "expected"), [(3, False), (40, True)])
def test_too_many_flows_prevent_an_all_clear(groups, expected):
    packets = (f"09:00:00.000100 IP 10.0.0.2.5000 > 239.1.1.{n}.5000: UDP, length 9\n" for n in range(groups))
    assert reaches_limit(read("".join(packets))) == expected


@pytest.mark.parametrize("others", [8, 30])
def test_firewall_with_many_source_networks_does_not_hide_a_drop(others):
    rules = "".join(f"-A INPUT -s 10.{n}.0.0/16 -j ACCEPT\n" for n in range(others))
    output = read(f"-P INPUT ACCEPT\n{rules}-A INPUT -s 10.99.0.0/16 -j DROP\n")
    assert review(output.facts, (), output.gaps).unexplained


def test_name_of_an_ip_set_does_not_decide(diagnose):
    rules = "-P INPUT DROP\n-A INPUT -m set --match-set cluster_netblock src -j ACCEPT\n"
    assert diagnose(rules, "totem.transport (str) = knet\n").exit_code is ExitCode.UNVERIFIED


def test_vlan_from_an_interface_name_is_listed_as_a_guess(diagnose):
    host = "root@n1:~# ip -br a\nvlan30 UP 10.0.0.1/24\n"
    switch = "sw1#show ip igmp snooping querier\nVlan  IP Address  Version  Port\n40  10.4.0.1  v2  Et1\n"
    reading = diagnose(host, switch, storm_site("20.00")[1])
    assert [(entry.code.value, entry.line) for entry in reading.assumptions] == [("input-choice", 2)]


@pytest.mark.parametrize(
    ("last", "absent"),
    [
        (IDLE, ["3"]),
        ("pmxcfs[5]: [dcdb] notice: members: 1/5, 2/8, 3/77", []),
        ("corosync[7]: [QUORUM] Members[2]: 1 2", []),
    ],
    ids=["still absent", "returned", "left corosync"],
)
def test_node_that_leaves_only_the_group_of_pmxcfs_is_reported(diagnose, last, absent):
    group = "pmxcfs[5]: [dcdb] notice: members: 1/5, 2/8"
    reading = diagnose(log((0, MEMBERS), (1, f"{group}, 3/9"), (100, group), (200, last)))
    assert [entry.start.target for entry in reading.facts.timeline.unfinished] == absent


@pytest.mark.parametrize(("second", "is_healthy"), [("Started n1", True), ("Stopped (disabled)", False)])
def test_pacemaker_needs_an_enabled_fence_device(diagnose, second, is_healthy):
    status = f"""\
[root@n1 ~]# pcs status
Cluster Summary:
  * Current DC: n1 (version 2.1.7) - partition with quorum
  * 2 nodes configured
Node List:
  * Online: [ n1 n2 ]
Full List of Resources:
  * fence-n1 (stonith:fence_ipmilan): Stopped (disabled)
  * fence-n2 (stonith:fence_ipmilan): {second}
  * vip (ocf:heartbeat:IPaddr2): Started n1
"""
    assert (diagnose(status).exit_code is ExitCode.PASSED) == is_healthy


SCHEDULER = "pacemaker-schedulerd[8]: notice: Actions: "
ATTRIBUTE = "pacemaker-attrd[7]: notice: Setting "


@pytest.mark.parametrize(
    ("procedure", "start", "recovery"),
    [
        (
            Procedure.RESOURCE_STOP,
            f"{SCHEDULER}Stop       db     ( n1 )  due to node availability",
            f"{SCHEDULER}Start      db     ( n2 )",
        ),
        (
            Procedure.DEMOTION,
            f"{SCHEDULER}Demote     db:0   ( Promoted -> Unpromoted n1 )",
            f"{CONTROLLER}Initiating promote operation db_promote_0 on n2",
        ),
        (Procedure.ATTRIBUTE, f"{ATTRIBUTE}pingd[n2]: 1000 -> 0", f"{ATTRIBUTE}pingd[n2]: 0 -> 1000"),
    ],
)
def test_pacemaker_state_without_recovery_is_unverified(diagnose, procedure, start, recovery):
    reading = diagnose(log((0, MEMBERS), (100, start)))
    assert (unfinished(reading), reading.exit_code) == ([procedure], ExitCode.UNVERIFIED)
    assert procedure not in unfinished(diagnose(log((0, MEMBERS), (100, start), (110, recovery))))


@pytest.mark.parametrize(
    ("times_s", "is_loop"), [((100, 120, 140), True), ((100, 101, 102), False), ((100, 1100, 2100), False)]
)
def test_resource_recovery_in_an_excerpt_is_unverified(diagnose, times_s, is_loop):
    reading = diagnose(log((0, MEMBERS), *((at, f"{SCHEDULER}Recover    db     ( n2 )") for at in times_s)))
    assert unfinished(reading) == [Procedure.RECOVERY_LOOP] * is_loop
    assert reading.exit_code == ExitCode.UNVERIFIED


@pytest.mark.parametrize(
    ("restarts", "interval_s", "leaves_corosync", "is_loop"),
    [(18, 10, False, True), (2, 10, False, False), (4, 3600, False, False), (4, 100, True, False)],
)
def test_repeated_restarts_of_pmxcfs_are_reported(diagnose, restarts, interval_s, leaves_corosync, is_loop):
    group = "pmxcfs[5]: [dcdb] notice: members: 1/5, 2/8"
    entries = [(0, MEMBERS), (1, f"{group}, 3/9")]
    for at in range(interval_s, (restarts + 1) * interval_s, interval_s):
        ring = [(at + 1, "corosync[7]: [QUORUM] Members[2]: 1 2"), (at + 2, MEMBERS)]
        entries += [(at, group), *(ring if leaves_corosync else ()), (at + 5, f"{group}, 3/{at}")]
    assert unfinished(diagnose(log(*entries))) == [Procedure.RESTART_LOOP] * is_loop


@pytest.mark.parametrize(
    ("second_role", "attribute", "is_healthy"),
    [
        ("Unpromoted", "master-db : 100", True),
        ("Unpromoted", "db-data-status : STREAMING|SYNC", True),
        ("Unpromoted", "rack : 0", True),
        ("Unpromoted", "master-db : -INFINITY", False),
        ("Unpromoted", "db-status : HS:alone", False),
        ("Unpromoted", "pingd : 0", False),
        ("Promoted", "master-db : 100", False),
    ],
)
def test_roles_and_node_attributes_must_be_normal(diagnose, second_role, attribute, is_healthy):
    status = f"""\
[root@n1 ~]# pcs status
Cluster Summary:
  * Current DC: n1 (version 2.1.7) - partition with quorum
  * 2 nodes configured
Node List:
  * Online: [ n1 n2 ]
Full List of Resources:
  * Clone Set: db-clone [db] (promotable):
    * Promoted: [ n1 ]
    * {second_role}: [ n2 ]
Node Attributes:
  * Node: n2:
    * {attribute}
"""
    assert diagnose(status).exit_code is (ExitCode.PASSED if is_healthy else ExitCode.UNVERIFIED)
