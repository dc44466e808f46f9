"""The differences between corosync 3 and its predecessors, including the corosync 1 that cman runs.

The defaults are those of exec/totemconfig.c in corosync 2.4.5, and of cman-preconfig.c in cman 3.
"""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from _mcast.config.cluster import ClusterConfig, Program, Transport
from _mcast.errors import Problem
from . import cmap
from .audit import audit
from .corosync_rejections import corosync_3_conflicts, is_for_corosync_2, needs_corosync_3
from .read import normalise
from .sections import parse

CURRENT_VERSION = 3
OLD_TOKEN_MS = 1000
"""The default token timeout of corosync 1, 2 and 3.0."""
_OLD_ENCRYPTION = ("aes256", "sha1")
"""The cipher and the hash that corosync 2 uses unless secauth is off."""
_NO_ENCRYPTION = ("none", "none")


def implied_version(config: ClusterConfig) -> int | None:
    """Return the major version of corosync for which a file was written, or None if it suits several."""
    if config.program is Program.CMAN:
        return 1
    settings = _settings(config)
    if needs_corosync_3(settings):
        return CURRENT_VERSION
    if config.rrp_mode or (config.transport is not Transport.KNET and is_for_corosync_2(settings)):
        return 2
    return None


def has_old_default_token(release: str) -> bool:
    """Return whether a release of corosync 3 precedes 3.1.0, which raised the default token timeout."""
    return release.startswith("3.0.")


def has_current_default_token(release: str) -> bool:
    """Return whether a release is known to be 3.1.0 or later."""
    return release.startswith("3.") and not has_old_default_token(release)


def for_version(config: ClusterConfig, major_version: int) -> ClusterConfig:
    """Return a configuration with the defaults of a version of corosync."""
    if major_version >= CURRENT_VERSION:
        return config if config.is_transport_set else _with_transport(config, Transport.KNET)
    if not config.is_transport_set:
        config = _with_transport(config, Transport.UDP)
    cipher, digest = _old_encryption(config)
    return replace(
        config,
        major_version=major_version,
        is_transport_set=True,
        times=replace(config.times, token_s=config.times.token_s or OLD_TOKEN_MS / 1000),
        knet=replace(config.knet, cipher=cipher, hash=digest),
    )


def corosync_3_errors(config: ClusterConfig, file: Path) -> Iterator[Problem]:
    """Yield the reasons why corosync 3 would not start with a file that an older version accepts."""
    if config.program is Program.CMAN:
        return
    settings = _settings(config)
    for key, rule in corosync_3_conflicts(settings, for_version(config, CURRENT_VERSION)):
        yield Problem(file=file, line=settings[key].line, column=settings[key].column, message=rule)


def _settings(config: ClusterConfig) -> cmap.Cmap:
    return cmap.flatten(parse(normalise(config.text)[0], Path(config.file_name), []))


def _with_transport(config: ClusterConfig, transport: Transport) -> ClusterConfig:
    if config.transport is transport:
        return config
    rings = tuple(cmap.with_group(ring, transport, config.name) for ring in config.rings)
    return replace(config, transport=transport, rings=rings)


def _old_encryption(config: ClusterConfig) -> tuple[str, str]:
    if config.program is Program.CMAN:
        return _NO_ENCRYPTION if audit(config.text).encryption == _NO_ENCRYPTION else _OLD_ENCRYPTION
    settings = _settings(config)
    cipher, digest = _NO_ENCRYPTION if cmap.text(settings, "totem.secauth") == "off" else _OLD_ENCRYPTION
    return (
        cmap.text(settings, "totem.crypto_cipher") or cipher,
        cmap.text(settings, "totem.crypto_hash") or digest,
    )
