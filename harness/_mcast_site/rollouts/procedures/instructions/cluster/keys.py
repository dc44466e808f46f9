"""The commands that copy corosync's key between nodes. The key itself never appears in a runbook."""

from _mcast.config.cluster import ClusterConfig
from _mcast.scenario.cluster_config.editing import key_file
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.rollouts.procedures.ordering.steps import StepTransition
from ..files import quote
from ..model import CommandBlock, Instructions, Outline
from ..requirements import READ_BACK

_OLD, _NEW = ".mcast-old", ".mcast-new"
"""The suffixes of the two copies that remain beside a replaced key, so that each step can be undone."""
_WRONG_KEY = "is not the expected key; if the key has changed, run mcast collect and mcast rehearse again"


def login_address(state: SiteState, node: str) -> str:
    """Return the address or name with which another node reaches a node."""
    address = state.management_address(node) if node in state.hosts else None
    return str(address or node)


def remote_path(address: str, path: str) -> str:
    """Return the argument of scp for a file on another host."""
    host = f"[{address}]" if ":" in address else address  # scp needs brackets around an IPv6 address.
    return quote(f"root@{host}:{path}")


def key_instructions(transition: StepTransition, node: str) -> Instructions:
    """Return the instructions that give a node the usual key, which are empty if it already has that key."""
    state, keys = transition.before, transition.before.setting.keys
    old, new = state.files.get(node), transition.after.files[node]
    if old is None or old.knet.key_number == new.knet.key_number or not key_file(new):
        return Instructions()
    if not (source := keys.sources.get(node)):
        reason = f"{node} has another corosync key than its peers; mcast diagnose --write-fix replaces it"
        return Instructions(obstacles=(reason,))

    path, fingerprint = key_file(new), keys.fingerprints[source]
    key, backup, download = quote(path), quote(path + _OLD), quote(path + _NEW)
    remote = remote_path(login_address(state, source), path)
    lines = (
        f"scp -p {remote} {download}",
        _has_fingerprint(download, fingerprint),
        f"if [ -e {key} ] && ! cmp -s {key} {download}; then install -m 400 {key} {backup}; fi",
        f"install -m 400 {download} {key}",
    )
    outline = Outline(after=(f"scp -p {remote} {key}",))
    note = f"Copies the key from {source}, which must accept SSH as root."
    check = CommandBlock(devices=(node,), lines=(_has_fingerprint(key, fingerprint),))
    return Instructions(
        commands=(CommandBlock(devices=(node,), lines=lines, notes=(note,), outline=outline),),
        checks=(check.requiring(READ_BACK),),
        undo=(_restore_block(node, path, _OLD),),
    )


def temporary_key_blocks(node: str, config: ClusterConfig) -> tuple[CommandBlock, CommandBlock]:
    """Return the block that installs a node's previous key, and the block that puts the copied key back."""
    path = key_file(config)
    return _restore_block(node, path, _OLD), _restore_block(node, path, _NEW)


def _restore_block(node: str, path: str, suffix: str) -> CommandBlock:
    copy = quote(path + suffix)
    line = f"if [ -e {copy} ]; then install -m 400 {copy} {quote(path)}; fi"
    return CommandBlock(devices=(node,), lines=(line,))


def _has_fingerprint(file: str, fingerprint: str) -> str:
    """Return a command that computes a fingerprint as the collector does, and reports a mismatch."""
    comparison = f"printf 'mcast-collect\\0' | cat - {file} | sha256sum | grep -q ^{fingerprint}"
    return f'{comparison} || {{ echo FAILED: {file} "{_WRONG_KEY}" >&2; false; }}'
