"""The measurements of booted hosts revise a prediction. A stand-in for the lab supplies the measurements."""

import shutil
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from _mcast.analysis.observations.boots import BootError
from _mcast.analysis.observations.history import History
from _mcast.assumptions import AssumptionCode
from _mcast.errors import ArgumentError, ExitCode
from _mcast.output import write_output_folder
from _mcast.plan.build import build_all
from _mcast_site.changes.change_check.hosts.boot_result import BootStage
from _mcast_site.changes.change_check.line_diff import BOOT_REMEDY
from _mcast_site.changes.needs.assessment import NeedResult
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.health.measurement import RunHealth
from _mcast_site.health.symptom import Symptom, View
from _mcast_site.replica.plans import plan_of
from _mcast_site.rollouts.boot_check import gaps, image_choice, scripts, workflow
from _mcast_site.rollouts.boot_check.measurement import BootMeasurement
from _mcast_site.rollouts.boot_check.scenario import BootScenario
from _mcast_site.rollouts.boot_check.skipped_commands import SAME_CONDITIONS
from _mcast_site.rollouts.rehearsal.coverage import obstacles
from _mcast_site.rollouts.rehearsal.page import format_page
from multicast_harness import check_change, rehearse
from support.changes.booted_changes import CLOSED, FIX, RULES, write_cluster
from support.scenarios.booted_sites import corosync_conf
from support.scenarios.system_image import SYSTEM_IMAGE
from support.tables import row

FIXED = {"etc/rc.local": FIX}
ROUTE = f"{scripts.ROUTE}default via 10.0.0.254"
HOOK = "etc/network/if-up.d/log"
DROP_IN = "etc/systemd/system/corosync.service.d/local.conf"
OTHER_READ_FILES = (HOOK, DROP_IN, "etc/sysctl.d/80-router.conf")
FORWARDING = "/proc/sys/net/ipv4/ip_forward"
NETPLAN = "etc/netplan/spare.yaml"
KEYFILE = "etc/NetworkManager/system-connections/spare.nmconnection"
PROFILE = "[connection]\nid=spare\ntype=ethernet\ninterface-name=eth7\n[ipv4]\nmethod=disabled\n"
BOOT = {"boot": True, "allow_programs": True}
OPEN = CLOSED.replace("COMMIT", "-A INPUT -p udp -j ACCEPT\n-A INPUT -p igmp -j ACCEPT\nCOMMIT")
WITHOUT_LOOPBACK = OPEN.replace("-i lo -j ACCEPT", "-i lo -p udp -j DROP")
WITHOUT_QUERIES = OPEN.replace("-p igmp", "-d 239.0.0.0/8 -p igmp")
ADDRESSES = """\
2: eth0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc noqueue state UP group default
    link/ether 02:00:00:00:00:0{0} brd ff:ff:ff:ff:ff:ff promiscuity 0
    inet 10.0.0.{0}/24 scope global eth0
"""
BRIDGES = """\
2: eth0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc noqueue master vmbr0 state UP group default
    link/ether 02:00:00:00:00:0{0} brd ff:ff:ff:ff:ff:ff promiscuity 1
3: eth1: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc noqueue master vmbr1 state UP group default
    link/ether 02:00:00:00:01:0{0} brd ff:ff:ff:ff:ff:ff promiscuity 1
4: vmbr0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc noqueue state UP group default
    link/ether 02:00:00:00:00:0{0} brd ff:ff:ff:ff:ff:ff promiscuity 0
    bridge stp_state 0 vlan_filtering 0 mcast_snooping 1 mcast_membership_interval CLUSTER
    inet 10.0.0.{0}/24 scope global vmbr0
5: vmbr1: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc noqueue state UP group default
    link/ether 02:00:00:00:01:0{0} brd ff:ff:ff:ff:ff:ff promiscuity 0
    bridge stp_state 0 vlan_filtering 0 mcast_snooping 1 mcast_membership_interval GUESTS
"""


@dataclass
class FakeLab:
    """The stages without quorum, the error of each boot, and the lines that the hosts lose or gain."""

    broken: tuple = (BootStage.OLD,)
    errors: dict = field(default_factory=dict)
    lost: tuple = ()
    gained: tuple = ()
    old_rules: str = CLOSED
    rules: str = OPEN
    old_route: str = ""
    route: str = ""
    unit: str = "rc-local.service"
    sysctls: tuple = ("", "")
    links: tuple = (ADDRESSES, ADDRESSES)
    fails_scenario: bool = False
    has_links: bool = True
    without_ssh: tuple = ()
    unread: tuple = ()
    units: tuple = ("", "")
    skipping_hosts: tuple = ()
    scenario: BootScenario | None = None


@pytest.fixture
def lab(monkeypatch, tmp_path):
    fake = FakeLab()

    class Measurement(BootMeasurement):
        fails_scenario = property(lambda _: fake.fails_scenario)

        def health(self, stage):
            works = stage not in fake.broken
            view = View(count=2 if works else 1, is_quorate=works)
            symptom = Symptom(size=2, views={"n1": view, "n2": view})
            return RunHealth(symptom=symptom, views=dict.fromkeys(symptom.views, frozenset([view])))

        def _down_links(self, number, at_s):
            return [] if fake.has_links else super()._down_links(number, at_s)

        def _needs(self, stage):
            works = stage not in fake.without_ssh
            ssh = NeedResult(name="ssh", title="SSH", health=Health.HEALTHY)
            return super()._needs(stage) | {
                "ssh": ssh if works else replace(ssh, health=Health.BROKEN, reason="no")
            }

        def listing(self, host, stage):
            read = (RULES, "etc/network/interfaces", "etc/corosync/corosync.conf", *FIXED, *OTHER_READ_FILES)
            read = set(read).difference(fake.unread)
            lines = {scripts.HAS_RULES, scripts.DENIES, ROUTE, *(f"{scripts.READ}/{name}" for name in read)}
            if host not in fake.skipping_hosts:
                lines.update(scripts.RAN + mark for mark in self.scenario.traces[host].marks)
            if stage is BootStage.OLD:
                return lines.union(fake.lost)
            return lines.difference(fake.lost).union(fake.gained)

        def output(self, host, stage, command):
            version = 0 if stage is BootStage.OLD else 1
            rules, route = (fake.old_rules, fake.rules)[version], (fake.old_route, fake.route)[version]
            outputs = {
                scripts.SYSCTL: fake.sysctls[version],
                scripts.UNITS: fake.units[version],
                "ip -d address show": fake.links[version].format(host[-1]),
                "ip route show table all": f"10.0.0.0/24 dev eth0 proto kernel scope link\n{route}\n",
                "iptables-nft-save": rules,
            }
            return outputs.get(command, "")

        def is_complete(self, _host):
            return True

    def measure(_check, scenario, _backend):
        fake.scenario, folder = scenario, tmp_path / "lab"
        write_output_folder(folder, {name: file.as_output() for name, _, file in scenario.files()}, option="")
        errors = [
            BootError(at_s=0, host="n1", boot=boot, kind="hook", unit=fake.unit, messages=(message,))
            for boot, message in fake.errors.items()
        ]
        return Measurement(scenario, History(errors, plan_of(scenario.sections(str(folder)))))

    monkeypatch.setattr(workflow.BootCheck, "_measure", measure)
    monkeypatch.setattr(workflow, "choose_backend", lambda: "virtual")
    monkeypatch.setattr(workflow, "prepare", lambda *_: SimpleNamespace(root=tmp_path))
    monkeypatch.setattr(gaps, "is_file", lambda _, path: path.name != "smcroute")
    monkeypatch.setattr(image_choice, "find_packages", lambda _: {"smcroute": "smcroute"})
    return fake


def write(folder, files=None):
    return write_cluster(folder / "old", {}), write_cluster(folder / "new", FIXED | (files or {}))


@pytest.mark.parametrize("function", [check_change, rehearse])
@pytest.mark.parametrize(
    "options", [{"boot": True}, BOOT | {"lab": False}, {"write_scenario": "a.scenario.yaml"}]
)
def test_incomplete_options_are_rejected(tmp_path, lab, function, options):
    with pytest.raises(ArgumentError):
        function(*write(tmp_path), **options)
    assert lab.scenario is None


def test_permission_alone_boots_nothing(tmp_path, lab):
    assert check_change(*write(tmp_path), allow_programs=True).exit_code is ExitCode.UNVERIFIED
    assert lab.scenario is None


def test_working_script_passes_with_the_shared_image(tmp_path, lab):
    assert check_change(*write(tmp_path), **BOOT).exit_code is ExitCode.PASSED
    assert list(lab.scenario.image.packages) == SYSTEM_IMAGE["packages"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "measured",
    [
        {"broken": (BootStage.OLD, BootStage.REBOOTED)},
        {"errors": {2: "/etc/rc.local: 3: cannot create /sys/class/net/x/mtu: Directory nonexistent"}},
        {"errors": {2: "Error: Could not resolve service: Servname not supported for ai_socktype"}},
        {"lost": (scripts.HAS_RULES, scripts.DENIES)},
        {"lost": (scripts.IPV6 + scripts.HAS_RULES, scripts.IPV6 + scripts.DENIES)},
    ],
)
@pytest.mark.parametrize("function", [check_change, rehearse])
def test_fault_after_the_reboot_fails(tmp_path, lab, function, measured):
    vars(lab).update(measured)
    assert function(*write(tmp_path), **BOOT).exit_code is ExitCode.FAILED


@pytest.mark.slow
@pytest.mark.parametrize(
    ("files", "measured", "code"),
    [
        ({}, {"errors": {2: "/etc/rc.local: 2: smcroute: not found"}, "broken": tuple(BootStage)}, "image"),
        ({}, {"errors": {2: "/etc/rc.local: 2: cannot open /etc/vpn.key: No such file"}}, "image"),
        ({}, {"errors": {1: "/etc/rc.local: 2: failed", 2: "/etc/rc.local: 3: failed"}}, "boot-error"),
        ({}, {"lost": (scripts.DENIES,)}, "host-setting"),
        ({}, {"gained": (scripts.PENDING + "sleep 1",)}, "host-setting"),
        ({}, {"lost": (ROUTE,)}, "host-setting"),
        ({}, {"gained": (scripts.STATIC + "neighbour 10.0.0.254",)}, "host-setting"),
        ({}, {"sysctls": (f"{FORWARDING}:1", f"{FORWARDING}:0")}, "host-setting"),
        ({"etc/rc.local": FIX + "sysctl -w net.core.rmem_max=1 2>/dev/null || true\n"}, {}, "boot-setting"),
        ({RULES: CLOSED.replace("-p tcp ", "")}, {"broken": (BootStage.RELOADED,)}, "unknown-effect"),
        ({"etc/ferm/ferm.conf": "chain INPUT policy DROP;\n", "etc/rc.local": None}, {}, "image"),
        ({"etc/rc.local": FIX + "smcroute -d 2>/dev/null || true\n"}, {}, "image"),
        ({"etc/rc.local": FIX + "[ -x /usr/sbin/smcroute ] || exit 0\n"}, {}, "image"),
        ({"etc/rc.local": FIX + "login <hidden>\n"}, {}, "boot-setting"),
        ({"etc/modprobe.d/bond.conf": "options bonding mode=0\n"}, {}, "boot-setting"),
        ({"etc/systemd/system/late.timer": "[Timer]\nOnBootSec=1h\n"}, {}, "boot-setting"),
        ({"etc/corosync/corosync.conf": corosync_conf(2, "crypto_hash: sha256")}, {}, "boot-setting"),
    ],
)
def test_limit_of_the_boot_withholds_the_verdict(tmp_path, lab, files, measured, code):
    vars(lab).update(measured)
    report = check_change(*write(tmp_path, files), **BOOT)
    assert report.exit_code is ExitCode.UNVERIFIED, report.verdict
    assert AssumptionCode(code) in {doubt.code for doubt in report.unverified}
    assert BOOT_REMEDY not in {step.remedy for step in report.next_steps}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("listed", "status"),
    [
        ({"rules": OPEN.replace("-i lo -j ACCEPT", "-i lo -j DROP")}, "failed"),
        ({"rules": OPEN.replace("-p tcp", "-s 10.0.0.0/29 -p tcp")}, "failed"),
        ({"route": "blackhole 10.0.0.128/25"}, "unverified"),
        ({"rules": ""}, "passed"),
        ({"route": "224.0.0.0/4 dev eth0 scope link"}, "passed"),
        ({"rules": OPEN.replace("-p udp", "-m devgroup --src-group 0x7 -p udp")}, "passed"),
    ],
)
def test_state_that_a_script_leaves_is_evaluated(tmp_path, lab, listed, status):
    vars(lab).update(listed)
    report = check_change(*write(tmp_path), **BOOT)
    assert report.status == status, report.verdict


@pytest.mark.slow
@pytest.mark.parametrize(
    ("measured", "accepted", "status"),
    [
        ({"skipping_hosts": ("n1", "n2")}, [], "unverified"),
        ({"skipping_hosts": ("n1", "n2")}, ["skipped-command"], "passed"),
        ({"skipping_hosts": ("n1",)}, [], "passed"),
        ({"skipping_hosts": ("n1", "n2"), "broken": tuple(BootStage)}, [], "failed"),
    ],
)
@pytest.mark.parametrize("function", [check_change, rehearse])
def test_changed_command_must_run_on_one_host(tmp_path, lab, function, measured, accepted, status):
    vars(lab).update(measured)
    report = function(*write(tmp_path), accept=accepted, **BOOT)
    assert report.exit_code is ExitCode[status.upper()], report.verdict


def test_skipped_commands_are_cited_by_their_first_line(tmp_path, lab):
    lab.skipping_hosts = "n1", "n2"
    old, new = write(tmp_path)
    doubts = check_change(old, new, **BOOT).unverified
    assert [(doubt.file, doubt.line, doubt.code) for doubt in doubts] == [
        (f"{new}/{host}/etc/rc.local", 3, AssumptionCode.SKIPPED_COMMAND) for host in ("n1", "n2")
    ]


@pytest.mark.usefixtures("lab")
def test_pass_of_a_script_assumes_the_same_conditions_and_saves_it_without_marks(tmp_path):
    report = check_change(*write(tmp_path), write_scenario=tmp_path / "fix.scenario.yaml", **BOOT)
    assert SAME_CONDITIONS in report.limits
    saved = [file.read_text() for file in tmp_path.glob("fix.files/hosts/*/**/rc.local")]
    assert saved == [FIX, FIX]


def bridges(cluster=26000, guests=26000):
    return BRIDGES.replace("CLUSTER", str(cluster)).replace("GUESTS", str(guests))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("transport", "bridge", "status"),
    [("udp", "cluster", "passed"), ("udp", "guests", "unverified"), ("udpu", "cluster", "unverified")],
)
def test_multicast_option_is_tested_only_by_multicast_on_its_bridge(tmp_path, lab, transport, bridge, status):
    lab.links = bridges(), bridges(**{bridge: 20000})
    old = write_cluster(tmp_path / "old", {}, transport=transport)
    report = check_change(old, write_cluster(tmp_path / "new", FIXED, transport=transport), **BOOT)
    assert report.status == status, report.verdict


@pytest.mark.slow
def test_sysctl_without_a_known_risk_is_named_in_one_assumption(tmp_path, lab):
    lab.sysctls = f"{FORWARDING}:0", f"{FORWARDING}:1"
    report = check_change(*write(tmp_path), **BOOT)
    assert report.exit_code is ExitCode.PASSED
    codes = [entry.code for entry in report.limits if "net.ipv4.ip_forward=1" in entry.reason]
    assert codes == [AssumptionCode.CLUSTER_TRAFFIC_ONLY]


@pytest.mark.slow
@pytest.mark.usefixtures("lab")
def test_summary_omits_the_simulations_of_unharmed_vlans(tmp_path):
    old, new = (write_cluster(tmp_path / name, {RULES: OPEN}, transport="udp") for name in ("old", "new"))
    switch = new / "sw1.cfg"
    switch.write_text(
        switch.read_text().replace("querier\n", "querier\nip igmp snooping querier version 2\n")
    )
    report = check_change(old, new, **BOOT)
    title = next(f"{section.title}:" for section in report.sections if section.title.startswith("VLAN"))
    assert title in report.lines(show_all=True)
    assert title not in report.lines(show_all=False)


@pytest.mark.slow
def test_unchanged_gateway_of_a_routing_daemon_does_not_become_a_need(tmp_path, lab):
    lab.old_route = lab.route = "10.9.0.2 via 10.9.0.2 dev eth0 proto openfabric metric 20 onlink"
    result = check_change(*write(tmp_path), **BOOT)
    assert result.exit_code is ExitCode.PASSED
    assert "gateway:10.9.0.2" not in [need.latest.name for need in result.needs]


@pytest.mark.slow
@pytest.mark.usefixtures("lab")
def test_hosts_with_many_cards_can_be_booted(tmp_path):
    folders = write(tmp_path)
    for number in (1, 2):
        stanzas = "iface eth9 inet manual\n"
        for card in range(1, 6):
            stanzas += f"auto eth{card}\niface eth{card} inet static\n address 10.0.{card}.{number}/24\n"
        for folder in folders:
            file = folder / f"n{number}/etc/network/interfaces"
            file.write_text(file.read_text() + stanzas)
    assert check_change(*folders, **BOOT).as_data()["boot"]["is_conclusive"]


@pytest.mark.slow
def test_script_that_drops_the_queries_fails_on_a_flooding_switch(tmp_path, lab):
    lab.rules = WITHOUT_QUERIES
    old = write_cluster(tmp_path / "old", {}, transport="udp")
    report = check_change(old, write_cluster(tmp_path / "new", FIXED, transport="udp"), **BOOT)
    assert report.exit_code is ExitCode.FAILED
    assert [need.latest.name for need in report.failed_needs] == ["memberships"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("need", "transport", "listed", "file"),
    [
        row("own token, rule file", "own-token", "udpu", WITHOUT_LOOPBACK, WITHOUT_LOOPBACK),
        row("own token, script", "own-token", "udpu", WITHOUT_LOOPBACK, None),
        row("own token, script after a rule file", "own-token", "udpu", WITHOUT_LOOPBACK, OPEN),
        row("queries, script", "memberships", "udp", WITHOUT_QUERIES, None),
        row("queries, script after a rule file", "memberships", "udp", WITHOUT_QUERIES, OPEN),
    ],
)
def test_rule_that_keeps_a_need_broken_fails(tmp_path, lab, need, transport, listed, file):
    lab.broken, lab.old_rules, lab.rules = (), listed, listed
    old = write_cluster(tmp_path / "old", {RULES: file}, transport=transport)
    new = write_cluster(tmp_path / "new", {RULES: file} | FIXED, transport=transport)
    assert [each.latest.name for each in check_change(old, new, **BOOT).failed_needs] == [need]


@pytest.mark.slow
@pytest.mark.parametrize(("listed", "needs"), [(WITHOUT_LOOPBACK, ["own-token"]), (OPEN, [])])
def test_listings_count_although_the_model_has_evaluated_the_change(tmp_path, lab, listed, needs):
    folders = write_healthy(tmp_path, lab, {}, {RULES: OPEN + "# reviewed\n"})
    lab.old_rules = lab.rules = listed
    report = check_change(*folders, **BOOT)
    assert [each.latest.name for each in report.failed_needs] == needs
    assert report.status == ("failed" if needs else "passed")


@pytest.mark.slow
@pytest.mark.usefixtures("lab")
def test_start_that_contradicts_the_stated_condition_is_unverified(tmp_path):
    old = write_cluster(tmp_path / "old", {RULES: None}, transport="udp")
    new = write_cluster(tmp_path / "new", {RULES: None} | FIXED, transport="udp")
    report = check_change(old, new, multicast="works", **BOOT)
    assert report.exit_code is ExitCode.UNVERIFIED
    assert AssumptionCode.START_MISMATCH in {doubt.code for doubt in report.unverified}


def test_lab_without_the_predicted_fault_does_not_confirm_a_fix(tmp_path, lab):
    lab.broken = ()
    assert check_change(*write(tmp_path), **BOOT).exit_code is not ExitCode.PASSED


@pytest.mark.usefixtures("lab")
def test_unmeasured_need_keeps_its_predicted_fault(tmp_path):
    old, new = write(tmp_path)
    for folder, gateway in ((old, "10.0.0.254"), (new, "10.9.9.9")):
        file = folder / "n1/etc/network/interfaces"
        file.write_text(f"{file.read_text()}gateway {gateway}\n")
    assert check_change(old, new, **BOOT).exit_code is ExitCode.FAILED


@pytest.mark.slow
@pytest.mark.usefixtures("lab")
def test_booted_repair_passes_without_a_runbook(tmp_path):
    result = rehearse(*write(tmp_path), **BOOT)
    assert result.exit_code is ExitCode.PASSED
    assert result.safe_runbook is None
    assert result.verdict in result.lines(show_all=True)
    assert result.advice in format_page(result)


def test_archive_keeps_modes_links_and_removals(tmp_path, lab):
    link = "etc/systemd/system/multi-user.target.wants/fix.service"
    folders = write(tmp_path, {link: Path("/etc/systemd/system/fix.service"), RULES: None, "opt/plain": FIX})
    (folders[1] / "n1/opt/plain").chmod(0o644)
    check_change(*(shutil.make_archive(folder, "gztar", folder) for folder in folders), **BOOT)
    disks = lab.scenario.disks["n1"]
    assert set(disks.changed) == {f"/{name}" for name in (link, RULES, "opt/plain", *FIXED)}
    assert disks.new[f"/{link}"].is_link
    assert disks.new["/etc/rc.local"].is_executable
    assert not disks.new["/opt/plain"].is_executable
    assert f"/{RULES}" not in disks.new


@pytest.mark.slow
@pytest.mark.usefixtures("lab")
def test_saved_test_is_valid_and_has_no_secrets(tmp_path):
    files = {"etc/corosync/authkey": "hunter2", "opt/login": "PASSWORD=hunter2\n", "opt/link": Path("login")}
    old, new = write(tmp_path, files)
    file = tmp_path / "fix.scenario.yaml"
    for _ in range(2):  # The second run replaces the output of the first.
        check_change(old, new, write_scenario=file, **BOOT)
    assert build_all(file)[0].booted_nodes == ("n1", "n2")
    paths = [path for path in (tmp_path / "fix.files").rglob("*") if not path.is_symlink()]
    texts = [path.read_text() for path in paths if path.is_file()]
    assert FIX in texts
    assert not any("hunter2" in text for text in texts)


@pytest.mark.slow
def test_failing_scenario_of_a_passed_change_is_not_written(tmp_path, lab):
    lab.fails_scenario, file = True, tmp_path / "fix.scenario.yaml"
    assert check_change(*write(tmp_path), write_scenario=file, **BOOT).exit_code is ExitCode.PASSED
    assert not file.exists()


@pytest.mark.slow
def test_link_that_only_new_has_must_come_up(tmp_path, lab):
    lab.has_links = False
    old, new = (
        write_cluster(tmp_path / "old", {}, 2, "udpu"),
        write_cluster(tmp_path / "new", FIXED, 2, "knet"),
    )
    assert check_change(old, new, **BOOT).exit_code is ExitCode.FAILED
    assert lab.scenario.changes_links


@pytest.mark.slow
@pytest.mark.parametrize(
    ("files", "packages"),
    [
        ({NETPLAN: "network:\n  version: 2\n"}, {"netplan.io"}),
        ({NETPLAN: "network:\n  renderer: NetworkManager\n"}, {"netplan.io", "network-manager"}),
        ({KEYFILE: PROFILE}, {"network-manager"}),
    ],
)
def test_network_files_imply_their_packages(tmp_path, lab, files, packages):
    check_change(*write(tmp_path, files), **BOOT)
    assert set(lab.scenario.image.packages).difference(SYSTEM_IMAGE["packages"]) == packages


@pytest.mark.slow
@pytest.mark.usefixtures("lab")
def test_profile_that_loses_its_private_mode_is_unverified(tmp_path):
    old = write_cluster(tmp_path / "old", {KEYFILE: PROFILE})
    new = write_cluster(tmp_path / "new", {KEYFILE: PROFILE} | FIXED)
    (old / "n1" / KEYFILE).chmod(0o600)
    doubts = check_change(old, new, **BOOT).unverified
    assert [doubt.file for doubt in doubts if doubt.code == "boot-setting"] == [f"{new}/n1/{KEYFILE}"]


@pytest.mark.slow
@pytest.mark.usefixtures("lab")
def test_unchanged_rules_of_another_distribution_must_be_read(tmp_path):
    files = {RULES: None, "etc/sysconfig/iptables": CLOSED}
    old, new = write_cluster(tmp_path / "old", files), write_cluster(tmp_path / "new", files | FIXED)
    report = check_change(old, new, **BOOT)
    assert report.exit_code is ExitCode.UNVERIFIED
    assert AssumptionCode.IMAGE in {doubt.code for doubt in report.unverified}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("message", "status"),
    [
        ("corosync: totemsrp.c:2880: orf_token_rtr: Assertion `range < 16384' failed.", "unverified"),
        ("parser error: /etc/corosync/corosync.conf:7: Missing closing brace", "failed"),
    ],
)
def test_only_a_defect_of_corosync_excuses_its_failed_start(tmp_path, lab, message, status):
    lab.unit, lab.errors, lab.broken = "corosync.service", {2: message}, tuple(BootStage)
    assert check_change(*write(tmp_path), **BOOT).status == status


@pytest.mark.slow
def test_vlan_without_a_parent_does_not_become_a_card_of_a_lab(tmp_path, lab):
    old, new = write(tmp_path, {"etc/rc.local": None})
    (new / "n1/etc/network/interfaces").unlink()
    (new / "n1" / NETPLAN).parent.mkdir()
    (new / "n1" / NETPLAN).write_text("network:\n  vlans:\n    eth0.50: {id: 50, addresses: [10.0.0.1/24]}\n")

    assert check_change(old, new, **BOOT).as_data()["boot"]
    assert {card.name for card in lab.scenario.network.cards} == {"eth0"}
    assert [doubt.code for doubt in obstacles([lab.scenario.new], "")] == [AssumptionCode.NOT_SIMULATED]
    assert rehearse(old, new, lab=False).exit_code in {ExitCode.FAILED, ExitCode.UNVERIFIED}


@pytest.mark.slow
@pytest.mark.usefixtures("lab")
def test_unchanged_hardware_setting_is_an_assumption(tmp_path):
    script = "etc/network/if-up.d/speed"
    files = {script: "#!/bin/sh\nethtool -s eth0 speed 100 2>/dev/null || true\n"}
    old, new = write_cluster(tmp_path / "old", files), write_cluster(tmp_path / "new", files | FIXED)
    report = check_change(old, new, **BOOT)
    assert report.exit_code is ExitCode.PASSED
    assert f"{new}/n1/{script}" in {entry.file for entry in report.limits if entry.code == "host-setting"}


ADDED_SCRIPT = {HOOK: "#!/bin/sh\niptables -A INPUT -p tcp --dport 99 -j LOG\n"}
ROUTE_HOOK = "route add -net 10.9.0.0/24 gw 10.0.0.254"
MISSING_ROUTE = f"warning: vmbr0: up cmd '{ROUTE_HOOK}' failed: returned 127 (/bin/sh: 1: route: not found"
LINK = "etc/systemd/network/50-lan.link"
PINNED = "[Match]\nDriver=ixgbe\n[Link]\nName=eth0\n"
AFTER_CHANGE = tuple(BootStage)[1:]


def write_healthy(folder, lab, unchanged, changed):
    """Write a site that works in both versions, and in the lab. Its hosts have a hook that adds a route."""
    lab.broken, lab.old_rules = (), OPEN
    files = {RULES: OPEN} | unchanged
    folders = write_cluster(folder / "old", files), write_cluster(folder / "new", files | changed)
    for file in folder.glob("*/*/etc/network/interfaces"):
        file.write_text(f"{file.read_text()} up {ROUTE_HOOK}\n")
    return folders


@pytest.mark.slow
@pytest.mark.parametrize(
    ("message", "measured", "status"),
    [
        (MISSING_ROUTE, {}, "passed"),
        (MISSING_ROUTE, {"without_ssh": AFTER_CHANGE}, "failed"),
        (MISSING_ROUTE, {"without_ssh": AFTER_CHANGE, "route": "10.0.0.2 dev eth1"}, "unverified"),
        ("/bin/sh: 1: ferm: not found", {"without_ssh": AFTER_CHANGE}, "unverified"),
    ],
)
def test_unchanged_gap_matters_only_if_it_could_act_on_the_change(tmp_path, lab, message, measured, status):
    folders = write_healthy(tmp_path, lab, {}, ADDED_SCRIPT)
    vars(lab).update(measured, errors={1: message, 2: message})
    report = check_change(*folders, **BOOT)
    assert report.status == status, report.verdict
    assert len(list(report.lines(show_all=False))) <= 40


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changed", "status"), [({RULES: OPEN + "# reviewed\n"}, "passed"), (ADDED_SCRIPT, "unverified")]
)
def test_lab_in_which_old_has_no_network_leaves_the_prediction(tmp_path, lab, changed, status):
    folders = write_healthy(tmp_path, lab, {}, changed)
    lab.broken, lab.errors = tuple(BootStage), {2: "error: vmbr1: no such bridge"}
    report = check_change(*folders, accept=["start-mismatch"], **BOOT)
    assert report.status == status, report.verdict
    assert report.as_data()["boot"]["mismatched"] == ["quorum", "link0"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("unchanged", "changed"),
    [
        ({LINK: PINNED}, {RULES: OPEN + "# reviewed\n"}),
        ({}, {"etc/sysctl.d/80-tuning.conf": "net.core.rmem_max = 16777216\nvm.swappiness = 10\n"}),
        ({}, {"etc/sysctl.d/80-router.conf": "net.ipv4.ip_default_ttl = 100\nvm.swappiness = 10\n"}),
    ],
)
def test_gap_in_a_setting_that_the_model_accepts_does_not_withhold_a_pass(tmp_path, lab, unchanged, changed):
    report = check_change(*write_healthy(tmp_path, lab, unchanged, changed), **BOOT)
    assert report.exit_code is ExitCode.PASSED, report.verdict


@pytest.mark.slow
@pytest.mark.parametrize(
    ("unchanged", "changed"),
    [
        ({LINK: PINNED}, {LINK: PINNED.replace("eth0", "lan0")}),
        ({LINK: PINNED}, {LINK: None}),
        ({"etc/cron.d/late": "0 3 * * * root /opt/late\n", "opt/late": "#!/bin/sh\n"}, {"opt/late": FIX}),
    ],
)
def test_accepted_gap_does_not_accept_a_file_that_had_no_effect(tmp_path, lab, unchanged, changed):
    folders = write_healthy(tmp_path, lab, unchanged, changed)
    report = check_change(*folders, accept=["boot-setting"], **BOOT)
    assert report.exit_code is ExitCode.UNVERIFIED
    assert all(doubt.file.endswith(*changed) for doubt in report.unverified)


@pytest.mark.slow
@pytest.mark.parametrize("port", [443, 8006])
def test_forward_of_a_port_is_unverified_even_if_the_cluster_does_not_use_it(tmp_path, lab, port):
    folders = write_healthy(tmp_path, lab, {}, ADDED_SCRIPT)
    rule = f"-A PREROUTING -i eth0 -p tcp -m tcp --dport {port} -j DNAT --to-destination 10.9.0.5"
    lab.rules = f"{OPEN}*nat\n:PREROUTING ACCEPT [0:0]\n{rule}\nCOMMIT\n"
    report = check_change(*folders, **BOOT)
    assert report.status == "unverified", report.verdict


@pytest.mark.parametrize(
    ("files", "advises_boot"),
    [
        ({"etc/sysctl.d/90-a.conf": "net.ipv4.ip_default_ttl = 2\nvm.swappiness = 10\n"}, True),
        ({"etc/sysctl.d/90-a.conf": "net.core.rmem_max = 1\n"}, False),
        ({"etc/sysctl.d/90-a.conf": "net.ipv4.conf.all.ignore_routes_with_linkdown = 0\n"}, False),
        ({"etc/cron.d/late": "0 3 * * * root iptables -F\n"}, False),
    ],
)
def test_boot_is_advised_only_for_a_change_that_it_can_test(tmp_path, files, advises_boot):
    old = write_cluster(tmp_path / "old", {RULES: OPEN})
    report = check_change(old, write_cluster(tmp_path / "new", {RULES: OPEN} | files))
    assert report.exit_code is ExitCode.UNVERIFIED
    assert (BOOT_REMEDY in {step.remedy for step in report.next_steps}) is advises_boot


RUNNING = "Id=corosync.service\nLoadState=loaded\nSubState=running\nInactiveExitTimestampMonotonic=5\n"
NEVER_STARTED = "Id=corosync.service\nLoadState=loaded\nSubState=dead\nInactiveExitTimestampMonotonic=0\n"
SERVICE = "[Service]\nRestart=on-failure\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("unchanged", "changed", "measured"),
    [
        ({}, ADDED_SCRIPT, {"unread": (HOOK,)}),
        (ADDED_SCRIPT, {HOOK: None}, {"unread": (HOOK,)}),
        ({}, {"etc/systemd/system/pve-cluster.service.d/local.conf": SERVICE}, {}),
        ({}, {"etc/systemd/system/ssh.service": Path("/dev/null")}, {}),
        ({}, {DROP_IN: SERVICE}, {"units": (NEVER_STARTED, NEVER_STARTED)}),
    ],
)
def test_changed_file_that_no_node_has_used_is_unverified(tmp_path, lab, unchanged, changed, measured):
    folders = write_healthy(tmp_path, lab, unchanged, changed)
    vars(lab).update(measured)
    report = check_change(*folders, **BOOT)
    assert report.exit_code is ExitCode.UNVERIFIED
    assert all(doubt.file.endswith(*changed) for doubt in report.unverified)


@pytest.mark.slow
def test_removed_script_that_the_old_boot_has_run_is_tested(tmp_path, lab):
    folders = write_healthy(tmp_path, lab, ADDED_SCRIPT, {HOOK: None})
    assert check_change(*folders, **BOOT).exit_code is ExitCode.PASSED


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setting", "codes"), [("Restart=on-failure", set()), ("RuntimeMaxUSec=1h", {"boot-setting"})]
)
def test_changed_unit_property_passes_only_if_it_is_listed(tmp_path, lab, setting, codes):
    folders = write_healthy(tmp_path, lab, {}, {DROP_IN: f"[Service]\n{setting.replace('USec', 'Sec')}\n"})
    lab.units = RUNNING, f"{RUNNING}{setting}\n"
    report = check_change(*folders, **BOOT)
    assert report.status == ("unverified" if codes else "passed")
    assert {doubt.code for doubt in report.unverified} == codes


@pytest.mark.slow
def test_unlisted_sysctl_is_unverified_although_its_file_was_read(tmp_path, lab):
    key = "net/ipv4/conf/all/ignore_routes_with_linkdown"
    file = "etc/sysctl.d/80-router.conf"
    folders = write_healthy(tmp_path, lab, {file: f"{key} = 1\n"}, {file: f"{key} = 0\n"})
    lab.sysctls = f"/proc/sys/{key}:1", f"/proc/sys/{key}:0"
    assert {doubt.code for doubt in check_change(*folders, **BOOT).unverified} == {"host-setting"}


@pytest.mark.slow
def test_corosync_that_never_starts_is_not_healthy_and_withholds_a_changed_path(tmp_path, lab):
    folders = write_healthy(tmp_path, lab, {}, {RULES: OPEN + "# reviewed\n"})
    message = "Dependency failed for corosync.service"
    lab.broken, lab.unit, lab.errors = tuple(BootStage), "corosync.service", {1: message, 2: message}
    lab.route = "10.9.0.0/24 dev eth0 scope link"
    report = check_change(*folders, **BOOT)
    assert [doubt.code for doubt in report.unverified] == ["boot-error"]
    assert not [line for line in report.lines(show_all=True) if "healthy" in line and "quorum" in line]


@pytest.mark.slow
@pytest.mark.parametrize(
    "measured", [{"without_ssh": AFTER_CHANGE}, {"rules": OPEN.replace("-i lo -j ACCEPT", "-i lo -j DROP")}]
)
def test_changed_hook_is_responsible_for_the_failure_that_it_causes(tmp_path, lab, measured):
    old, new = write_healthy(tmp_path, lab, {}, ADDED_SCRIPT)
    vars(lab).update(measured)
    report = check_change(old, new, **BOOT)
    assert [culprit.file for culprit in report.responsible] == [f"{new}/n1/{HOOK}", f"{new}/n2/{HOOK}"]


@pytest.mark.slow
def test_differences_of_proxmox_ifupdown2_are_assumptions(tmp_path, lab):
    leftover, vlans = f"{HOOK}.dpkg-old", "etc/network/interfaces"
    old, new = write_healthy(tmp_path, lab, {leftover: FIX, "etc/pve/datacenter.cfg": "keyboard: de\n"}, {})
    for folder, mtu in ((old, 1500), (new, 1400)):
        file = folder / "n1" / vlans
        file.write_text(f"{file.read_text()}auto vmbr0.50\niface vmbr0.50 inet manual\n mtu {mtu}\n")
    report = check_change(old, new, **BOOT)
    stand_ins = [entry for entry in report.limits if entry.code is AssumptionCode.REPLICA_STAND_IN]
    assert f"{new}/n1/{leftover}" in {entry.file for entry in stand_ins}
    assert any("vmbr0.50" in entry.reason for entry in stand_ins)
    assert f"/{leftover}" not in {path for _, path, _ in lab.scenario.files()}


@pytest.mark.slow
@pytest.mark.parametrize("options", [{}, BOOT], ids=["predicted", "booted"])
@pytest.mark.parametrize("folder", ["etc", "usr/lib"])
@pytest.mark.parametrize(("size", "status"), [(1 << 20, "unverified"), (1 << 25, "passed")])
def test_new_sysctl_file_must_not_lower_the_limit_of_another_file(
    tmp_path, lab, options, folder, size, status
):
    unchanged = {f"{folder}/sysctl.d/10-buffers.conf": "net.core.rmem_max = 16777216\n"}
    changed = {"etc/sysctl.d/80-router.conf": f"net.core.rmem_max = {size}\n"}
    report = check_change(*write_healthy(tmp_path, lab, unchanged, changed), **options)
    assert report.status == status, report.verdict
    assert BOOT_REMEDY not in {step.remedy for step in report.next_steps}


@pytest.mark.slow
@pytest.mark.parametrize("command", ["sh /opt/rules", "python3 -c 'import rules'", "perl -e 'do q/rules/'"])
def test_code_that_another_command_runs_withholds_the_pass(tmp_path, lab, command):
    files = {"etc/rc.local": f"{FIX}{command}\n"}
    lab.gained = (f"{scripts.READ}/opt/rules",)
    rules = {"opt/rules": "test -e /sys/class/net/ib0 && iptables -F\n"}
    report = check_change(*write_healthy(tmp_path, lab, rules, files), **BOOT)
    assert {doubt.code for doubt in report.unverified} == {AssumptionCode.SKIPPED_COMMAND}, report.verdict


def test_boot_is_not_advised_for_enabling_firewalld(tmp_path):
    link = {"etc/systemd/system/multi-user.target.wants/firewalld.service": Path("/lib/firewalld.service")}
    old = write_cluster(tmp_path / "old", {RULES: OPEN})
    report = check_change(old, write_cluster(tmp_path / "new", {RULES: OPEN} | link))
    assert report.exit_code is ExitCode.UNVERIFIED
    assert BOOT_REMEDY not in {step.remedy for step in report.next_steps}
