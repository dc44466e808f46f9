"""Verdicts that depend on a host's gateway, its /etc/hosts and the defaults of its firewall."""

from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode
from _mcast_site.api import changes
from _mcast_site.api.changes import check_change
from _mcast_site.changes.change_check.gate import ChangeCheck
from multicast_harness import rehearse
from support.sites.rehearsed_hosts import linux_bridge, stanza

NUMBERS = (1, 2, 3)
HOSTS = "127.0.0.1 localhost\n10.1.20.11 n1\n10.1.20.12 n2\n10.1.20.13 n3\n10.1.20.80 backup\n"
TYPO = HOSTS.replace("10.1.20.13", "10.1.20.31")
PROFILE = (
    "[connection]\nid={0}\ntype=ethernet\ninterface-name={0}\n{1}\n[ipv4]\n{2}\n[ipv6]\nmethod=disabled\n"
)
PROFILES = "n1/etc/NetworkManager/system-connections"
UNUSED, STORAGE = "method=disabled", "method=manual\naddress1=10.1.30.11/24"


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(changes, "load_in_namespace", lambda _: [])
    monkeypatch.setattr(ChangeCheck, "networks", ())


def site(*rings):
    """Return three nodes. The number of each node replaces the braces in the addresses of its links."""
    files, nodes = {}, ""
    for number in NUMBERS:
        links = "".join(f"    ring{link}_addr: {ring.format(number)}\n" for link, ring in enumerate(rings))
        nodes += f"  node {{\n    name: n{number}\n    nodeid: {number}\n{links}  }}\n"
        files[f"n{number}/etc/network/interfaces"] = stanza("eno1", address=f"10.1.20.1{number}/24")
        files[f"n{number}/etc/hosts"] = HOSTS
    totem = "totem {\n  version: 2\n  cluster_name: small\n  transport: knet\n}\n"
    files["corosync.conf"] = (
        f"{totem}nodelist {{\n{nodes}}}\nquorum {{\n  provider: corosync_votequorum\n}}\n"
    )
    return files


def write(old, new):
    for side, files in (("old", old), ("new", new)):
        for name, text in files.items():
            Path(side, name).parent.mkdir(parents=True, exist_ok=True)
            Path(side, name).write_text(text, encoding="utf-8")


def check(old, new):
    write(old, new)
    return check_change("old", "new")


def with_provider_network(files, gateway="10.1.255.254"):
    for number in NUMBERS:
        public = stanza("eno2", f"gateway {gateway}", address=f"192.0.{number}.21/32")
        files[f"n{number}/etc/network/interfaces"] += public
    return files


def test_link_works_through_a_gateway_outside_the_subnet():
    files = with_provider_network(site("10.1.20.1{}", "192.0.{}.21"))
    write(files, files)

    report = check_change("old", "new", require_healthy=True)

    assert {change.latest.health.value for change in report.result.needs.changes} == {"healthy"}


def test_new_gateway_outside_the_subnet_is_not_assumed_to_exist():
    rings = "10.1.20.1{}", "192.0.{}.21"

    report = check(with_provider_network(site(*rings)), with_provider_network(site(*rings), "10.1.255.245"))

    assert report.exit_code is not ExitCode.PASSED
    worse = [change.latest.name for change in report.result.needs.changes if change.is_worse]
    assert worse == ["link1", "gateway:10.1.255.245"]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (HOSTS + "10.1.20.90 nas\n", ExitCode.PASSED),
        (HOSTS + "10.1.20.31 n3\n", ExitCode.UNVERIFIED),  # glibc sorts the addresses of a name.
        (TYPO, ExitCode.FAILED),
        (HOSTS.replace("10.1.20.11", "127.0.1.1"), ExitCode.FAILED),
        (HOSTS.replace("10.1.20.13 n3\n", ""), ExitCode.UNVERIFIED),
        (HOSTS + "2001:db8::13 n3\n", ExitCode.UNVERIFIED),
        (HOSTS.replace("10.1.20.80", "10.1.20.81"), ExitCode.UNVERIFIED),
    ],
)
def test_changed_hosts_file_is_evaluated(text, expected):
    old = site("n{}")

    assert check(old, old | {"n1/etc/hosts": text}).exit_code is expected


def test_wrong_ring_name_takes_effect_when_corosync_restarts():
    old = site("n{}")
    write(old, old | {"n1/etc/hosts": TYPO})

    result = rehearse("old", "new", step=["apply n1", "restart corosync on n1"], lab=False)

    assert (result.exit_code, result.as_data()["runbook"]["harmful_step"]) == (ExitCode.FAILED, 2)


def test_repair_of_a_ring_name_restarts_corosync():
    new = site("n{}")
    write(new | {"n1/etc/hosts": TYPO}, new)

    runbook = rehearse("old", "new", lab=False).as_data()["runbook"]

    assert runbook["is_safe"]
    steps = [step["step"] for step in runbook["steps"]]
    assert steps.index("apply n1 network") < steps.index("restart corosync on n1")


@pytest.mark.parametrize(
    ("option", "expected"),
    [("", ExitCode.PASSED), ("ebtables: 1", ExitCode.PASSED), ("ebtables: 0", ExitCode.UNVERIFIED)],
)
def test_enabling_the_proxmox_firewall_with_its_defaults_passes(option, expected):
    old = site("10.1.20.1{}")
    for number in NUMBERS:
        old[f"n{number}/etc/network/interfaces"] = linux_bridge(address=f"10.1.20.1{number}/24")

    assert check(old, old | {"cluster.fw": f"[OPTIONS]\nenable: 1\n{option}\n"}).exit_code is expected


def firewalld_site(eno2=None, *, zone="", has_rules=True):
    """Return a site whose first node runs firewalld. ``eno2`` holds the IPv4 settings of its second card."""
    files = site("10.1.20.1{}")
    del files["n1/etc/network/interfaces"]
    files[f"{PROFILES}/eno1.nmconnection"] = PROFILE.format(
        "eno1", "", "method=manual\naddress1=10.1.20.11/24"
    )
    if eno2 is not None:
        files[f"{PROFILES}/eno2.nmconnection"] = PROFILE.format("eno2", zone and f"zone={zone}", eno2)
    if has_rules:
        services = '<service name="ssh"/>\n<service name="high-availability"/>\n<forward/>\n'
        files["n1/etc/firewalld/firewalld.conf"] = "DefaultZone=public\n"
        files["n1/etc/firewalld/zones/public.xml"] = f"<zone>\n{services}</zone>\n"
    return files


@pytest.mark.parametrize("has_rules", [True, False])
@pytest.mark.parametrize("before", [None, UNUSED], ids=["new", "unused"])
def test_card_that_carried_nothing_may_get_a_zone(before, has_rules):
    old = firewalld_site(before, has_rules=has_rules)
    new = firewalld_site(STORAGE, zone="drop", has_rules=has_rules)

    assert check(old, new).exit_code is ExitCode.PASSED


def test_zone_file_may_bind_a_card_that_carried_nothing():
    zone = '<zone>\n<interface name="eno2"/>\n<port port="3260" protocol="tcp"/>\n</zone>\n'
    new = firewalld_site(STORAGE) | {"n1/etc/firewalld/zones/storage.xml": zone}

    assert check(firewalld_site(UNUSED), new).exit_code is ExitCode.PASSED


def test_card_with_an_address_loses_services_in_a_stricter_zone():
    report = check(firewalld_site(STORAGE), firewalld_site(STORAGE, zone="drop"))

    assert report.exit_code is ExitCode.FAILED


def test_renumbering_through_the_hosts_files_needs_no_step_for_corosync_conf():
    old = site("n{}")
    new = {name: text.replace("10.1.20.1", "10.1.20.2") for name, text in old.items()}
    write(old, new)

    steps = ["stop corosync on all", "apply n1 n2 n3", "start corosync on all"]
    result = rehearse("old", "new", step=steps, lab=False)

    assert result.outcome.main.is_safe
    assert len(result.open_doubts) == 1  # No lab has run.


@pytest.mark.parametrize(("ring", "is_obstacle"), [("10.1.20.1{}", False), ("172.31.0.{}", True)])
def test_tunnel_prevents_a_replica_only_if_a_need_uses_it(ring, is_obstacle):
    files = site(ring)
    for number in NUMBERS:
        tunnel = "auto vxlan0\niface vxlan0 inet manual\n vxlan-id 10\n"
        bridge = stanza("vmbr1", "bridge-ports vxlan0", address=f"172.31.0.{number}/16")
        files[f"n{number}/etc/network/interfaces"] += tunnel + bridge
    write(files, files)

    result = rehearse("old", step=["restart corosync on n1"], lab=False)

    assert any(finding.code is AssumptionCode.NOT_SIMULATED for finding in result.unapplied) == is_obstacle
