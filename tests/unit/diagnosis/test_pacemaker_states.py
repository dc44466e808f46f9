"""Only the normal states in Pacemaker's status output give a result without a fault."""

import pytest

from multicast_harness import diagnose_case

DC = "a (version 2.1.5) - partition with quorum"
VIP = "  * vip\t(ocf:heartbeat:IPaddr2):\t Started a\n"
CLONE = "  * Clone Set: db-clone [db] (promotable):\n"
PRIMARY = f"{CLONE}    * Promoted: [ a ]\n    * Unpromoted: [ b ]\n"


def text(resources=VIP, *, dc=DC, nodes="  * Online: [ a b ]\n", size=2, count=1, title="Full List of"):
    return (
        f"root@a:~# crm_mon -1\nCluster Summary:\n  * Stack: corosync\n  * Current DC: {dc}\n"
        f"  * {size} nodes configured\n  * {count} resource instances configured\n\n"
        f"Node List:\n{nodes}\n{title} Resources:\n{resources}"
    )


def resource(state):
    return text(VIP.replace("Started a", state))


def xml(resources="", *, dc='present="true" with_quorum="true"', node="", end="</pacemaker-result>\n"):
    return (
        f'<pacemaker-result api-version="2.25">\n<summary>\n<current_dc {dc}/>\n'
        '<nodes_configured number="3"/>\n</summary>\n<nodes>\n<node name="a" online="true" type="member"/>\n'
        f'<node name="b" online="true" {node} type="member"/>\n<node name="r" online="true" type="remote"/>\n'
        f"</nodes>\n<resources>\n{resources}</resources>\n{end}"
    )


def element(role, *nodes, more=""):
    places = "".join(f'<node name="{node}" cached="true"/>\n' for node in nodes)
    return f'<resource id="db" role="{role}" {more}>\n{places}</resource>\n'


def clone(*elements):
    return f'<clone id="db-clone">\n{"".join(elements)}</clone>\n'


@pytest.fixture
def diagnose(tmp_path):
    def run(paste):
        (tmp_path / "paste.txt").write_text(paste)
        return diagnose_case(tmp_path, within_s=0)

    return run


@pytest.mark.parametrize(
    "paste",
    [
        text(),
        text().replace("Cluster Summary", "Status of pacemakerd: 'Pacemaker is running'\nCluster Summary"),
        resource("Started a (Monitoring)"),
        text(VIP + PRIMARY, count=3),
        text(" Master/Slave Set: ms [db]\n     Masters: [ a ]\n     Slaves: [ b ]\n", count=2),
        text(VIP + "  * old\t(lsb:old):\t Stopped (disabled)\n"),
        text(nodes="  * Node b: standby\n  * Online: [ a ]\n"),
        text(
            PRIMARY + "    * Stopped: [ r ]\n", nodes="  * Online: [ a b ]\n  * RemoteOnline: [ r ]\n", size=3
        ),
        text(VIP + "\nNode Attributes:\n  * Node: a:\n    * site  \t: north\n\nMigration Summary:\n"),
        text(VIP + "\nPCSD Status:\n  a: Online\n\nDaemon Status:\n  pacemaker: active/disabled\n"),
        xml(element("Started", "a")),
        xml(clone(element("Promoted", "a"), element("Unpromoted", "b"), element("Stopped"))),
        xml(element("Started", "a") + element("Stopped", more='target_role="Stopped"').replace("db", "old")),
    ],
)
def test_normal_states_pass(diagnose, paste):
    assert diagnose(paste).exit_code == 0


@pytest.mark.parametrize(
    ("paste", "cause"),
    [
        (text(dc="NONE"), "no designated controller"),
        (text(dc="NONE", nodes="  * Node a: UNCLEAN (offline)\n  * Node b: UNCLEAN (offline)\n"), "(DC)"),
        (resource("Stopped"), "vip is stopped"),
        (resource("FAILED a"), "vip has failed"),
        (resource("Started a (blocked)"), "vip is blocked"),
        (resource("Started [ a b ]"), "vip is active on several nodes"),
        (resource("Started\n    * a\n    * b"), "vip is active on several nodes"),
        (text(f"{CLONE}    * Unpromoted: [ a b ]\n"), "db-clone has no promoted instance"),
        (text(f"{PRIMARY}  * Resource Group: g:\n  {VIP.replace('Started a', 'Stopped')}"), "vip is stopped"),
        (text("  * No active resources\n", title="Active"), "no resource is active"),
        (text(nodes="  * Node a: standby\n  * Node b: standby\n"), "every online node is in standby"),
        (text(VIP + "\nDaemon Status:\n  pacemaker: failed/enabled\n"), "Pacemaker is not running on a"),
        ("root@a:~# crm_mon -1\ncrm_mon: Connection to cluster failed: Connection refused\n", "running on a"),
        (xml(dc='present="false"'), "no designated controller"),
        (xml(element("Stopped")), "db is stopped"),
        (xml(element("Started", "a", more='failed="true"')), "db has failed"),
        (xml(element("Started", "a", "b")), "db is active on several nodes"),
        (xml(clone(element("Slave", "a"), element("Slave", "b"))), "db-clone has no promoted instance"),
    ],
)
def test_faults_are_named(diagnose, paste, cause):
    case = diagnose(paste)
    assert case.exit_code == 1
    assert cause in case.report.summary.cause
    assert "No outage" not in case.report.summary.impact


@pytest.mark.parametrize(
    "paste",
    [
        *map(resource, ("Starting a", "Started a (unmanaged)", "Started a (new flag)", "Hibernated a")),
        resource("Stopped (disabled)"),
        text(count=2, title="Active"),
        text(f"{CLONE}    * Promoted: [ a ]\n    * Stopped: [ b ]\n"),
        text(nodes="  * Node b: maintenance\n  * Online: [ a ]\n"),
        text(nodes="  * Online: [ a b ]\n  * RemoteOFFLINE: [ r ]\n", size=3),
        text(VIP + "\nFailed Resource Actions:\n  * vip start on b returned 'error'\n"),
        text(VIP + "\nMigration Summary:\n  * Node: b:\n    * vip: migration-threshold=3 fail-count=1\n"),
        text(VIP + "\nPending Fencing Actions:\n  * reboot of b pending: client=x, origin=a\n"),
        xml(element("Started", "a"), node='maintenance="true"'),
        xml(element("Started", "a"), end=""),
    ],
)
def test_other_states_are_unverified(diagnose, paste):
    assert diagnose(paste).exit_code == 7


def test_a_missing_node_takes_precedence_over_its_resources(diagnose):
    case = diagnose(
        text(VIP.replace("Started a", "Stopped"), nodes="Online: [ a (1) ]\nOFFLINE: [ b (2) ]\n")
    )
    assert case.reading.faults[0].key == "node-absent"
    assert "alone" in case.report.summary.impact


def test_the_oom_killer_explains_a_stopped_corosync(diagnose):
    case = diagnose(
        "root@b:~# journalctl\nMar  3 09:00:00 b corosync[7]:   "
        "[MAIN  ] Completed service synchronization, ready to provide service.\n"
        "Mar  3 10:00:00 b kernel: Out of memory: Killed process 7 (corosync)\n"
        "root@b:~# corosync-cmapctl\nFailed to initialize the cmap API. Error CS_ERR_LIBRARY\n"
    )
    assert "OOM killer" in case.report.summary.cause


def test_a_logged_crash_of_pacemaker_is_a_fault(diagnose):
    case = diagnose(
        "Mar  3 10:00:00 a pacemakerd[5]: error: pacemaker-controld[6] terminated with signal 11\n"
        "Mar  3 10:00:01 a systemd[1]: pacemaker.service: Failed with result 'exit-code'.\n"
    )
    assert (case.exit_code, case.reading.faults[0].title) == (1, "Pacemaker failed on a")
