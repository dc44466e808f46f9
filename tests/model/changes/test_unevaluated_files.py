"""A hook or a file that the prediction does not evaluate decides nothing."""

import pytest

from _mcast_site.changes.change_check.line_diff import BOOT_REMEDY, UninstalledFile
from _mcast_site.rollouts.rehearsal.end_state import end_state_report
from multicast_harness import check_change, rehearse
from support.changes.host_fixes import (
    CLOSED_FIREWALL,
    DROPPED_QUERIES,
    EN_DASH_RULE,
    HEALTHY,
    MULTICAST_RULE,
    NO_QUERIER,
    PORT_RULE,
    Variation,
    interfaces,
    saved_rules,
    script,
    transport,
)

pytestmark = pytest.mark.slow

NO_SNOOPING = "echo 0 > /sys/class/net/vmbr0/bridge/multicast_snooping"
HOOK = f"post-up {NO_SNOOPING}"
DROP = "iptables -I INPUT -m pkttype --pkt-type multicast -j DROP"
RULES = saved_rules(MULTICAST_RULE, PORT_RULE)
UFW = "*filter\n:ufw-user-input - [0:0]\n-A ufw-user-input -p tcp --dport {} -j ACCEPT\nCOMMIT\n"
NFT = """\
table inet t {
  chain input {
    type filter hook input priority 0; policy drop;
  }
}
include "/etc/nftables.d/*.nft"
"""
STRICT_FILTER = {"etc/sysctl.d/60-hardening.conf": "net.ipv4.conf.default.rp_filter = 1\n"}
STOCK_FILES = {
    **script("echo never > /sys/kernel/mm/transparent_hugepage/enabled", "ethtool -K eth0 tso off"),
    **script("chronyc onoffline", path="etc/network/if-up.d/chrony"),
    **STRICT_FILTER,
    "etc/systemd/system/exporter.service": "[Service]\nExecStart=/usr/bin/prometheus-node-exporter\n",
    "etc/ufw/ufw.conf": "ENABLED=no\n",
    "etc/ufw/user.rules": UFW.format(22),
}
UNVERIFIED = (
    Variation("conditional hook", DROPPED_QUERIES, interfaces(f"post-up test -e /x && {NO_SNOOPING}")),
    Variation(
        "unconfirmed program", DROPPED_QUERIES, interfaces(HOOK, "post-up /sbin/ifconfig vmbr0 mtu 1500")
    ),
    Variation("no-break space", DROPPED_QUERIES, interfaces(HOOK.replace(" 0", "\xa00"))),
    Variation("rule in a hook", DROPPED_QUERIES, interfaces(f"post-up iptables {MULTICAST_RULE}")),
    Variation(
        "script without an interpreter line",
        DROPPED_QUERIES.with_files({**interfaces("post-up sh /etc/tune"), "etc/tune": "true\n"}),
        {"etc/tune": f"{NO_SNOOPING}\n"},
    ),
    Variation(
        "sourced variable",
        DROPPED_QUERIES.with_files({**script(". /etc/default/tune"), "etc/default/tune": "SNOOP=1\n"}),
        {"etc/default/tune": "SNOOP=0\n"},
    ),
    Variation("old script", CLOSED_FIREWALL.with_files(script(DROP)), RULES),
    Variation(
        "old hook", DROPPED_QUERIES.with_files(interfaces(f"up {DROP}")), interfaces(f"up {DROP}", HOOK)
    ),
    Variation(
        "moved fix", DROPPED_QUERIES.with_files(interfaces(HOOK)), {**interfaces(), **script(NO_SNOOPING)}
    ),
    Variation(
        "ufw",
        HEALTHY.with_files({"etc/ufw/user.rules": UFW.format(22)}),
        {"etc/ufw/user.rules": UFW.format("22:5405")},
    ),
    Variation(
        "included rules",
        HEALTHY.with_files({"etc/nftables.conf": NFT}),
        {"etc/nftables.d/a.rules": "add rule inet t input accept\n"},
    ),
)
PASSING = (
    Variation("stock files", CLOSED_FIREWALL.with_files(STOCK_FILES), RULES),
    Variation(
        "corrected stanza", DROPPED_QUERIES.with_files(interfaces(HOOK, stanza="eth0")), interfaces(HOOK)
    ),
    Variation(
        "dash in a comment", CLOSED_FIREWALL, saved_rules(f"# {EN_DASH_RULE}", MULTICAST_RULE, PORT_RULE)
    ),
    Variation("udpu with mcastaddr", NO_QUERIER, transport("transport: udpu")),
)
FAILING = (
    Variation("en dash", CLOSED_FIREWALL, saved_rules(MULTICAST_RULE, EN_DASH_RULE)),
    Variation("pre-up", DROPPED_QUERIES, interfaces(f"pre-up {NO_SNOOPING}")),
)


def check(folders, **options):
    return check_change(*folders, require_healthy=True, lab=False, **options)


@pytest.mark.parametrize("variation", UNVERIFIED, ids=lambda variation: variation.title)
def test_unevaluated_file_makes_a_boot_the_next_step(tmp_path, variation):
    report = check(variation.write(tmp_path))

    assert report.status == "unverified", report.verdict
    assert report.next_steps[0].remedy == BOOT_REMEDY


@pytest.mark.parametrize("variation", PASSING + FAILING, ids=lambda variation: variation.title)
def test_evaluated_fix_needs_no_boot(tmp_path, variation):
    report = check(variation.write(tmp_path))

    assert report.status == ("passed" if variation in PASSING else "failed"), report.unverified


def test_line_with_no_break_spaces_is_unverified_and_keeps_its_secret(tmp_path):
    files = interfaces(f"\xa0{HOOK}", "wpa-psk\xa0swordfish")

    report = check(Variation("copied lines", DROPPED_QUERIES, files).write(tmp_path))

    assert report.status == "unverified"
    assert "swordfish" not in str(report.as_data())


def test_accepted_script_neither_confirms_nor_removes_a_fault(tmp_path):
    folders = Variation("script", DROPPED_QUERIES, script(NO_SNOOPING)).write(tmp_path)
    accept = [f"n{number}/etc/rc.local" for number in (1, 2, 3)]

    for result in (check(folders, accept=accept), rehearse(*folders, accept=accept, lab=False)):
        assert result.status == "unverified"
        assert (result.next_steps[0].remedy, result.next_steps[0].accept) == (BOOT_REMEDY, ())


def test_old_script_of_a_working_site_matters_only_if_its_mode_changes(tmp_path):
    old, new = Variation("no change", HEALTHY.with_files(script(DROP)), {}).write(tmp_path)
    assert check_change(old, new).status == "passed"

    (old / "n1/etc/rc.local").chmod(0o644)
    assert check_change(old, new).status == "unverified"


def test_reverse_path_filter_is_a_doubt_for_a_querier_in_another_subnet(tmp_path):
    old, new = NO_QUERIER.with_files(STRICT_FILTER), HEALTHY.with_files(STRICT_FILTER)
    folders = old.write(tmp_path / "old"), new.write(tmp_path / "new")
    for switch in tmp_path.glob("*/ex1.conf"):
        switch.write_text(switch.read_text().replace("10.0.0.254", "192.0.2.1"))

    places = {(item.file, item.line) for item in check(folders).unverified}

    assert (str(tmp_path / "new/n1/etc/sysctl.d/60-hardening.conf"), 1) in places


@pytest.mark.parametrize(
    ("rules", "require_healthy", "exit_code"),
    [([PORT_RULE], False, 7), ([PORT_RULE], True, 1), ([PORT_RULE, MULTICAST_RULE], True, 0)],
)
def test_repair_that_depends_on_flooding_does_not_pass(tmp_path, rules, require_healthy, exit_code):
    cards = {"etc/network/interfaces": "auto eth0\niface eth0 inet static\n address ADDRESS\n"}
    folders = Variation("open ports", CLOSED_FIREWALL.with_files(cards), saved_rules(*rules)).write(tmp_path)
    switch = "version 15.2\nhostname sw1\nip igmp snooping querier\n"
    switch += "interface Vlan1\n ip address 10.0.0.254 255.255.255.0\n"
    for number in (1, 2, 3):
        switch += (
            f"interface GigabitEthernet1/0/{number}\n description n{number} eth0\n switchport mode access\n"
        )
    for folder in folders:
        (folder / "ex1.conf").unlink()
        (folder / "sw1.cfg").write_text(switch)
    assert check_change(*folders, require_healthy=require_healthy, lab=False).exit_code == exit_code


def test_rate_limit_is_a_doubt_about_the_end_state_until_a_lab_confirms_it(tmp_path):
    rules = saved_rules(MULTICAST_RULE, "-A INPUT -p udp -m limit --limit 1/min -j ACCEPT")
    folders = Variation("rate limit", CLOSED_FIREWALL, rules).write(tmp_path)

    end_state = rehearse(*folders, lab=False).end_state

    assert end_state.status == "unverified"
    assert end_state.unverified == check(folders).unverified
    assert end_state_report(end_state, is_confirmed=True).status == "passed"


def test_harmless_file_that_no_step_installs_is_only_a_doubt_about_the_steps(tmp_path):
    files = {"etc/sysctl.d/90-buffers.conf": "net.core.rmem_max = 16777216\n"}
    folders = Variation("tuning", HEALTHY, files).write(tmp_path)

    rehearsal = rehearse(*folders, lab=False)

    assert rehearsal.end_state.status == check(folders).status == "passed"
    assert any(isinstance(doubt, UninstalledFile) for doubt in rehearsal.open_doubts)
