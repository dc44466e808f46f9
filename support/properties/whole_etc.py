"""Transformations that give each node the rest of a host's /etc. None of the added files is a setting."""

import os
import shutil
from pathlib import Path

from support.properties.inputs import Selection, Transformation, with_misleading_files
from support.sites.editing import Files

SECRET = "c2VjcmV0LW9mLXRoZS1ob3N0"
"""The content of every key and password file."""
_SECRET_FILES = (
    "shadow",
    "shadow-",
    "security/opasswd",
    "ssh/ssh_host_ed25519_key",
    "ssl/private/ssl-cert-snakeoil.key",
    "postfix/sasl_passwd",
    "chrony/chrony.keys",
    "wireguard/privatekey",
    "ceph/ceph.client.admin.keyring",
    "corosync/authkey",
    "corosync/qnetd/nssdb/pwdfile.txt",
)
_FILES = {
    "passwd": "root:x:0:0:root:/root:/bin/zsh\n",
    "group": "root:x:0:\n",
    "fstab": "/dev/pve/root / ext4 errors=remount-ro 0 1\n/dev/pve/data /srv xfs defaults 0 2\n",
    ".etckeeper": "maybe chmod 0640 'shadow'\n",
    ".gitignore": "*.old\n",
    ".git/HEAD": "ref: refs/heads/master\n",
    "sysctl.conf": "#net.ipv4.ip_forward=1\n",
    "iproute2/rt_tables": "255 local\n254 main\n",
    "init.d/networking": "#!/bin/sh\nip link set lo up\nifup -a\n",
    "cron.daily/logrotate": "#!/bin/sh\n/usr/sbin/logrotate /etc/logrotate.conf\n",
    "systemd/system/agent.service": "[Service]\nExecStart=/usr/bin/monitoring-agent\n",
    "network/interfaces.bak": "auto eth9\niface eth9 inet static\n\taddress 192.0.2.9/24\n",
    "backup/etc/network/interfaces": "auto eth9\niface eth9 inet static\n\taddress 192.0.2.9/24\n",
    # These names imply types that the files do not have.
    "modules-load.d/ceph.conf": "rbd\n",
    "sysctl.d/80-ceph.conf": "vm.swappiness = 10\n",
    "tmpfiles.d/corosync.conf": "d /run/corosync 0755 root root\n",
    "logrotate.d/syslog": "/var/log/syslog {\n\tweekly\n}\n",
    "logrotate.d/exports": "/var/log/exports.log {\n\tweekly\n}\n",
    "firmware/cluster.fw": "version 2.4\n",
    "backup-agent/storage.cfg": "retention = 14\n",
}
_LINKS = {
    "alternatives/awk": "/usr/bin/mawk",
    "mtab": "../proc/self/mounts",
    "modules-load.d/modules.conf": "../modules",
    "sysctl.d/99-sysctl.conf": "../sysctl.conf",
    "rcS.d/S01networking": "../init.d/networking",
    "systemd/system/multi-user.target.wants/agent.service": "/etc/systemd/system/agent.service",
    "systemd/system/multi-user.target.wants/postfix.service": "/lib/systemd/system/postfix.service",
    "systemd/system/nfs-common.service": "/dev/null",
}
_NOT_OF_IMAGE = ("etc/corosync/corosync.conf", "etc/hostname", "etc/hosts")
"""The files of an image that describe another cluster or host. Every installation replaces them."""


def add_host_files(node: Path) -> None:
    """Add accounts, keys, links, the records of etckeeper and files with misleading names to a node."""
    etc = Files(node / "etc")
    for name, text in (_FILES | dict.fromkeys(_SECRET_FILES, SECRET)).items():
        if not (etc.folder / name).exists():
            etc.write(name, text)
    for name, target in _LINKS.items():
        _add_link(etc.folder / name, target)
    if (etc.folder / "pve").is_dir():
        for name in ("priv/token.cfg", f"nodes/{node.name}/priv/key", f"nodes/{node.name}/pve-ssl.key"):
            etc.write(f"pve/{name}", SECRET)
        etc.write("pve/user.cfg", "user:root@pam:1:0:::admin@example.org:::\n")
        etc.write("pve/.version", f'{{"starttime": 1, "node": "{node}"}}\n')
        etc.write(f"pve/nodes/{node.name}/lrm_status", f'{{"state": "active", "node": "{node}"}}\n')
        _add_link(etc.folder / "pve/local", f"nodes/{node.name}")
        _add_link(etc.folder / "pve/qemu-server", f"nodes/{node.name}/qemu-server")
        if (etc.folder / "pve/ceph.conf").exists():
            _add_link(etc.folder / "ceph/ceph.conf", "/etc/pve/ceph.conf")


def _add_link(path: Path, target: str) -> None:
    if not os.path.lexists(path):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.symlink_to(target)


def _add_image_files(node: Path, root: Path) -> None:
    for path in sorted((root / "etc").rglob("*")):
        name = path.relative_to(root).as_posix()
        if path.is_symlink():
            _add_link(node / name, str(path.readlink()))
        elif path.is_file() and name not in _NOT_OF_IMAGE and not os.path.lexists(node / name):
            (node / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, node / name)


def with_host_files(site: Path, selection: Selection) -> Path | None:
    """Call ``add_host_files`` for each node, and add further files with misleading names."""
    if with_misleading_files(site, selection) is None:
        return None
    for etc in site.glob("*/etc"):
        add_host_files(etc.parent)
    return site


def with_etc_of(root: Path, name: str) -> Transformation:
    """Return a transformation that also adds the /etc of the image in ``root`` to each node."""

    def transform(site: Path, selection: Selection) -> Path | None:
        for etc in site.glob("*/etc"):
            _add_image_files(etc.parent, root)
        return with_host_files(site, selection)

    transform.__name__ = f"with_etc_of_{name}"
    return transform
