"""Determine which nodes have another corosync key, and from which nodes a fix copies the usual key."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from _mcast.config.cluster import ClusterConfig
from _mcast.scenario.cluster_config.editing import key_file
from _mcast_site.ingest.cluster_inputs.auth_keys import key_fingerprints
from _mcast_site.ingest.load import Site
from _mcast_site.model.names import match_device_name


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterKeys:
    """The fingerprint of each node's key in OLD, and the node from which a node copies its key in NEW."""

    fingerprints: Mapping[str, str] = field(default_factory=dict)
    sources: Mapping[str, str] = field(default_factory=dict)

    @classmethod
    def of(cls, old: Site, new: Site, nodes: Sequence[str]) -> ClusterKeys:
        """Return the keys of two versions of a site."""

        def node_of(host: str) -> str:
            return match_device_name(old.aliases.get(host, host), nodes)

        sources = {node_of(host): node_of(source) for host, source in new.key_sources.items()}
        fingerprints = dict.fromkeys(sources, "")  # A missing key has no fingerprint.
        for member, fingerprint in key_fingerprints(old.inputs.members).items():
            if node := node_of(member.host):
                fingerprints[node] = fingerprint
        return cls(fingerprints=fingerprints, sources=sources)

    def with_own_key(self, node: str, config: ClusterConfig) -> ClusterConfig:
        """Return a configuration with the number of a node's key. The usual key has the number 0."""
        if node not in self.fingerprints:
            return config
        counts = Counter(value for name, value in self.fingerprints.items() if name not in self.sources)
        ranked = [value for value, _ in counts.most_common()] + list(self.fingerprints.values())
        number = ranked.index(self.fingerprints[node])
        if not number or not key_file(config):
            return config
        return replace(config, knet=replace(config.knet, key_number=number))
