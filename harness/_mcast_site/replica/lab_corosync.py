"""Select the corosync that the labs of a site run, and compare its version with that of the site."""

from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.engine.images.preparation import prepare
from _mcast.errors import ImageError
from _mcast.image_sources import ImageSource, parse_source
from _mcast.net.protocols.knet.config import ping_timers
from _mcast.scenario.cluster_config.old_versions import has_old_default_token
from _mcast.text import join_names
lazy from _mcast.engine.netns.sandbox import corosync_banner
from ..ingest.load import Site
from ..ingest.outputs.cluster.daemon_state import parse_corosync_release
from ..site_options import FLAGS

_IMAGE_NAME = "site"
_KNET_MODULES = ("totem.crypto_model", "totem.knet_compression_model", "knet_transport")
"""The endings of the keys that select a part of kronosnet which some releases and builds lack."""
_MIN_PING_TIMEOUT_S = 0.2
"""The resolution of kronosnet's timers. Corosync 3.1.7 runs with a shorter ping timeout, but 3.1.9 exits."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LabCorosync:
    """The corosync of ``image``, or else of this host. ``site_releases`` are the versions on the nodes."""

    image: ImageSource | None = None
    site_releases: tuple[str, ...] = ()

    @classmethod
    def of(cls, site: Site) -> LabCorosync:
        """Return the corosync that the options of a site select."""
        image = parse_source(site.options.image) if site.options.image else None
        return cls(image=image, site_releases=site.corosync_releases)

    def prepare_image(self, on_progress: Callable[[str], None]) -> None:
        """Prepare the image, if any. Raises ImageError if it has no working corosync, and HostError."""
        if self.image is not None and self._banner(on_progress) == "":
            raise ImageError(f"corosync -v fails in the image {self.image}; use an image that has corosync")

    def _banner(self, on_progress: Callable[[str], None] = lambda _: None) -> str | None:
        """Return the output of ``corosync -v``, or None if this host cannot enter the image."""
        root = None if self.image is None else prepare(self.image, Path(), on_progress).root
        return corosync_banner.corosync_banner(root)

    def assumptions(self, source: str, *configs: ClusterConfig | None) -> Iterator[Assumption]:
        """Yield an assumption if the site runs another version. The lab has run with the ``configs``."""
        if any(_knet_modules(config) - _knet_modules(configs[0]) for config in configs):
            reason = (
                "the site's kronosnet is assumed to support the new crypto model, compression or transport"
            )
            yield AssumptionCode.COROSYNC_VERSION.assumption(file=source, reason=reason, subject="kronosnet")
        if not self.site_releases:
            return
        release = parse_corosync_release(self._banner() or "")
        # Some input shows only the major version.
        others = [other for other in self.site_releases if other not in (release, release.partition(".")[0])]
        if not others:
            return
        shown = release or "an unknown version"
        reason = f"the site runs corosync {join_names(others)}, but the lab runs {shown}"
        parameters = {"site": " ".join(others), "lab": release}
        if any(map(_has_short_ping_timeout, filter(None, configs))):
            reason += f", and some versions reject ping timeouts below {_MIN_PING_TIMEOUT_S * 1000:g} ms"
            parameters["subject"] = "ping-timeout"
        elif _has_longer_default_token(release, others) and any(map(_uses_default_token, configs)):
            reason += ", whose default token timeout is longer"
            parameters["subject"] = "token-default"
        reason += f"; use {FLAGS['image']} to run the site's version"
        yield AssumptionCode.COROSYNC_VERSION.assumption(file=source, reason=reason).with_parameters(
            **parameters
        )


def with_image(
    sections: Mapping[str, Any], image: ImageSource | None, nodes: Collection[str]
) -> dict[str, Any]:
    """Return a generated scenario in which some nodes run from an image, if there is an image."""
    if image is None:
        return dict(sections)
    definition: dict[str, object] = {image.kind.value: image.location}
    if image.packages:
        definition["packages"] = list(image.packages)
    if image.installed:
        definition["installed"] = True
    entries = dict(sections["network"]["nodes"])
    for name in nodes:
        entries[name] = {**entries[name], "image": _IMAGE_NAME}
    network = {**sections["network"], "nodes": entries}
    return {**sections, "network": network, "images": {_IMAGE_NAME: definition}}


def _knet_modules(config: ClusterConfig | None) -> set[str]:
    settings = config.settings if config is not None else ()
    modules = {value for key, value in settings if key.endswith(_KNET_MODULES)}
    return modules - {"nss", "none", "udp"}  # Every build supports the defaults.


def _has_longer_default_token(lab: str, site_releases: Collection[str]) -> bool:
    return any(map(has_old_default_token, site_releases)) and not has_old_default_token(lab)


def _uses_default_token(config: ClusterConfig | None) -> bool:
    return config is not None and config.times.token_s is None


def _has_short_ping_timeout(config: ClusterConfig) -> bool:
    if config.transport is not Transport.KNET:
        return False
    for link in config.knet.links:
        _, default_s = ping_timers(config.token_s, link.pong_count)
        if (link.ping_timeout_s or default_s) < _MIN_PING_TIMEOUT_S:
            return True
    return False
