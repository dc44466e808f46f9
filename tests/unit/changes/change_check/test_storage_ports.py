"""A lost storage server is attributed to a switch port only if no other port may lead to it."""

import pytest

from multicast_harness import check_change
from support.sites.generated_sites import Site

STORAGE = {"n1/etc/pve/storage.cfg": "pbs: backup\n\tdatastore main\n\tserver 10.0.0.21\n"}


@pytest.mark.parametrize(("servers", "names_port"), [(["pbs"], True), (["nas", "pbs"], False)])
def test_port_of_a_lost_server_is_named_only_if_it_is_unique(tmp_path, servers, names_port):
    ports = ""
    for number, name in enumerate(servers, 20):
        ports += f"interface GigabitEthernet1/0/{number}\n description {name}\n switchport access vlan 20\n"
    site = Site(bridge=True, switch_lines={"ash": ports}, files=STORAGE)
    switch = site.write(tmp_path / "new") / "ash.cfg"
    access = "n1 eno1\n switchport mode access\n switchport access vlan "
    switch.write_text(switch.read_text().replace(f"{access}20", f"{access}1"))

    report = check_change(site.write(tmp_path / "old"), tmp_path / "new")

    (reason,) = [each.reason for each in report.result.rejections if each.title == "Storage"]
    assert ("GigabitEthernet1/0/20" in reason) is names_port
