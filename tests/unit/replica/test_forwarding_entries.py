"""The resets of static entries in a bridge's forwarding database."""

import pytest

from _mcast_site.ingest.bundles import open_inputs
from _mcast_site.replica.kernel_state.hosts import Snapshots
from support.sites.sosreports import write_sosreport

OWN_MAC, OTHER_MAC = "52:54:00:00:00:03", "52:54:00:00:00:01"


@pytest.mark.parametrize(
    ("mac", "reset"),
    [
        (OWN_MAC, f"bridge fdb replace {OWN_MAC} dev eno2 master permanent"),
        (OTHER_MAC, f"bridge fdb delete {OTHER_MAC} dev eno2 master"),
    ],
)
def test_static_entry_is_deleted_unless_it_replaced_the_local_entry(tmp_path, mac, reset):
    report = write_sosreport(tmp_path)
    listing = report / "sos_commands/networking/bridge_-s_-s_-d_fdb_show"
    listing.write_text(f"{mac} dev eno2 master br0 static\n", encoding="utf-8")
    snapshots = Snapshots(open_inputs([report]))
    (host,) = snapshots.compare({"n3": ()}, "n3")
    (suspect,) = (suspect for suspect in host.suspects if mac in suspect.text)
    assert list(map(str, suspect.reset.commands)) == [reset]
