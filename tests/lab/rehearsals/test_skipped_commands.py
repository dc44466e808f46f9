"""A boot reports the changed commands that its hosts have not run, and no others."""

from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner import backends
from _mcast.errors import ExitCode, HostError
from _mcast.plan.build import build_all
from multicast_harness import check_change
from support.changes.booted_changes import RULES, write_cluster
from support.scenarios.booted_sites import write_site

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.xdist_group("booted")]
HOOKS = "etc/network/if-up.d"
UNITS = "etc/systemd/system"
ACCEPT = "iptables -A INPUT -p tcp --dport 25 -j ACCEPT"
ON_BRIDGE = '#!/bin/sh\n[ "$IFACE" = vmbr0 ] || exit 0\n'
WITH_INFINIBAND = "[ ! -e /sys/class/net/ib0 ] || iptables -P INPUT DROP"
SERVICE = f"""#!/bin/sh
die() {{ echo "$1" >&2; exit 1; }}
case "$1" in
  start) {ACCEPT} || die "failed at $(date)";;
  status) iptables -L;;
esac
"""


def unit(command, user="root"):
    settings = f"Type=oneshot\nRemainAfterExit=yes\nUser={user}\nExecStart={command}\n"
    return f"[Unit]\nAfter=networking.service\n[Service]\n{settings}"


ENABLED = ("enabled", "service", "unprivileged", "loop", "inline", "met", "unmet", "restricted")
KEPT = {
    RULES: None,
    "usr/local/sbin/enabled": f"#!/bin/sh\n{WITH_INFINIBAND}\n",
    f"{UNITS}/enabled.service": unit("/usr/local/sbin/enabled"),
}
OLD = {
    f"{UNITS}/restricted.service": unit("/bin/true"),
    f"{UNITS}/multi-user.target.wants/restricted.service": Path("../restricted.service"),
    f"{HOOKS}/edited": f"{ON_BRIDGE}{WITH_INFINIBAND}\n",
    f"{HOOKS}/removed": f"{ON_BRIDGE}{ACCEPT}\n",
    f"{HOOKS}/removed-unused": f"{ON_BRIDGE}{WITH_INFINIBAND}\n",
}
NEW = {
    f"{UNITS}/restricted.service": f"{unit(ACCEPT)}[Unit]\nConditionPathExists=/dev/ipmi0\n",
    f"{UNITS}/met.service": f"{unit(ACCEPT)}ExecCondition=test -d /etc\n",
    f"{UNITS}/unmet.service": f"{unit(ACCEPT)}ExecCondition=test -c /dev/ipmi0\n",
    f"{HOOKS}/edited": f"{ON_BRIDGE}{WITH_INFINIBAND}\n{ACCEPT}\n",
    f"{HOOKS}/absent-card": f"{ON_BRIDGE.replace('vmbr0', 'eno9')}{ACCEPT}\n",
    f"{HOOKS}/python": "#!/usr/bin/python3\n",
    "usr/local/sbin/service": SERVICE,
    "usr/local/sbin/unprivileged": "#!/bin/sh\nid\n",
    f"{UNITS}/service.service": unit("/usr/local/sbin/service start"),
    f"{UNITS}/unprivileged.service": unit("/usr/local/sbin/unprivileged", user="nobody"),
    f"{UNITS}/loop.service": unit(
        '/bin/sh -c "for port in 7 9; do iptables -A INPUT -p tcp --dport $$port; done"'
    ),
    f"{UNITS}/inline.service": unit(f"/bin/sh -c '{WITH_INFINIBAND}'"),
    "etc/udev/rules.d/90-local.rules": 'KERNEL=="eth0", ATTR{tx_queue_len}="2000"\n'
    'KERNEL=="ib*", ATTR{mtu}="99"\n',
}


def test_commands_that_a_condition_skips_withhold_the_pass(tmp_path):
    try:
        backends.create("virtual").check_tools(build_all(write_site(tmp_path, "", {}))[0])
    except HostError as error:
        pytest.skip(str(error))
    files = KEPT | NEW
    for name in ENABLED:
        files[f"{UNITS}/multi-user.target.wants/{name}.service"] = Path(f"../{name}.service")
    old, new = write_cluster(tmp_path / "old", KEPT | OLD), write_cluster(tmp_path / "new", files)
    interfaces = new / "n1/etc/network/interfaces"
    lines = [*interfaces.read_text().splitlines(), f" up [ -d /etc ] && {ACCEPT}", f" up {WITH_INFINIBAND}"]
    interfaces.write_text("\n".join(lines) + "\n")

    report = check_change(old, new, boot=True, allow_programs=True)

    assert report.exit_code is ExitCode.UNVERIFIED, report.verdict
    assert {doubt.code for doubt in report.unverified} == {AssumptionCode.SKIPPED_COMMAND}
    assert {(Path(doubt.file).name, doubt.line) for doubt in report.unverified} == {
        ("removed-unused", 3),
        ("absent-card", 3),
        ("python", 1),
        ("enabled", 2),
        ("inline.service", 7),
        ("90-local.rules", 2),
        ("interfaces", len(lines)),
        ("", 0),
    }
    unit_doubts = [doubt.reason for doubt in report.unverified if not doubt.file]
    skipped = [name for name in ENABLED if any(f" {name}.service" in reason for reason in unit_doubts)]
    assert skipped == ["unmet", "restricted"]
