"""Find the texts of ceph.conf and keepalived.conf, which the steps of a rollout install."""

from collections.abc import Sequence

from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import all_files
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.service_inputs import read_text
from _mcast_site.model.names import match_device_name
from .state import ServiceFile

CEPH_CONF, KEEPALIVED_CONF = "ceph.conf", "keepalived.conf"


def read_service_files(site: Site, nodes: Sequence[str]) -> dict[tuple[str, str], ServiceFile]:
    """Return the files by their host and name. A keepalived.conf without an owner belongs to all nodes."""
    members = {member.name: member for member in all_files(site.inputs)}
    files = {}
    if site.ceph is not None and site.ceph.source in members:
        files["", CEPH_CONF] = _service_file(members[site.ceph.source])
    for address in site.virtual_addresses:
        member = members.get(address.source)
        if member is None:
            continue
        path = member.path or member.name
        if not path.endswith(".conf"):
            continue  # The settings come from a pasted session, which is not a file that a host could have.
        for host in owners_of(address.host, nodes):
            files[host, KEEPALIVED_CONF] = _service_file(member)
    return files


def owners_of(host: str, nodes: Sequence[str]) -> Sequence[str]:
    """Return the owner of a keepalived.conf by its node name, or all nodes if ``host`` is empty."""
    if not host:
        return nodes
    return [match_device_name(host, nodes) or host]


def _service_file(member: Member) -> ServiceFile:
    """Read a file. Its settings are its lines without comments and with normalised spacing."""
    text = read_text(member)
    settings = []
    for line in text.splitlines():
        setting = " ".join(line.split())
        is_comment = setting.startswith(("#", ";", "!"))
        if setting and not is_comment:
            settings.append(setting)
    return ServiceFile(settings=tuple(settings), source=member.name, text=text)
