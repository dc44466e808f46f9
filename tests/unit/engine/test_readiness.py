import pytest

from _mcast.engine import readiness
from _mcast.engine.host_checks import (
    BONDING,
    COROSYNC,
    MMDEBSTRAP,
    SUBORDINATE_IDS,
    VIRTUAL_TIME,
    VLANS,
    Finding,
)
from _mcast.engine.kernels import cache
from _mcast.errors import HostError


@pytest.mark.parametrize(
    ("missing", "remedies"),
    [
        ((), ["", "", ""]),
        (("privileges",), ["", "", ""]),
        ((VIRTUAL_TIME,), ["", "build", "build"]),
        ((COROSYNC,), ["", "install", "install"]),
        ((VIRTUAL_TIME, COROSYNC), ["", "build; and install", "build; and install"]),
        (("privileges", VIRTUAL_TIME), ["build", "build", "build"]),
    ],
)
def test_each_use_names_the_remedies_that_it_needs(missing, remedies, monkeypatch):
    monkeypatch.setattr(readiness, "is_supported_host", lambda: True)
    checks = [
        Finding(name=name, ok=name not in missing, detail="", needed=name == "privileges", cure=cure)
        for name, cure in (("privileges", "sudo"), (COROSYNC, "install"), (VIRTUAL_TIME, "build"))
    ]

    *uses, _ = readiness.assess_uses(checks)

    assert [use.cure for use in uses] == remedies
    assert [use.ok for use in uses] == [not remedy for remedy in remedies]
    assert not any(use.needed for use in uses)


@pytest.mark.parametrize("missing", [(), (SUBORDINATE_IDS,), (MMDEBSTRAP, SUBORDINATE_IDS, VIRTUAL_TIME)])
def test_booted_nodes_name_all_missing_parts_at_once(missing):
    names = (MMDEBSTRAP, SUBORDINATE_IDS, VIRTUAL_TIME)
    checks = [Finding(name=name, ok=name not in missing, detail="", cure=f"add {name}") for name in names]
    checks.append(Finding(name=BONDING, ok=False, detail=""))

    boot = readiness.assess_uses(checks)[-1]

    assert boot.ok is not bool(missing)
    assert [name for name in names if name in boot.detail and name in boot.cure] == list(missing)


def test_nodes_cannot_boot_on_another_operating_system():
    assert not readiness.assess_uses([Finding(name="Linux", ok=False, detail="", needed=True)])[-1].ok


def test_limits_in_real_time_name_only_the_devices_that_the_kernel_lacks():
    results = {VIRTUAL_TIME: False, VLANS: True, BONDING: False}
    checks = [Finding(name=name, ok=ok, detail="") for name, ok in results.items()]

    _, faults, fixes, _ = readiness.assess_uses(checks)

    for use in (faults, fixes):
        assert BONDING in use.cost
        assert "VLAN" not in use.cost


def test_copied_kernel_without_execute_permission_needs_no_rebuild(tmp_path):
    (tmp_path / "linux").touch(mode=0o644)

    with pytest.raises(HostError) as caught:
        cache.release(tmp_path / "linux")

    assert "chmod +x" in caught.value.cure
