"""The rule sets and daemon files of a host, and the suspects in them."""

from collections.abc import Sequence
from dataclasses import replace

from _mcast_site.ingest.bundles import Member
from .daemon_files import read_daemon_files
from .file_suspects import file_suspects
from .model import HostState, Suspect
from .rule_sets import read_rule_sets
from .rule_suspects import rule_suspects


def read_documents(host: str, members: Sequence[Member]) -> HostState:
    """Return the steps, documents and assumptions for the rule sets and daemon files in a host's members."""
    rules, files = read_rule_sets(host, members), read_daemon_files(host, members)
    return replace(
        rules,
        documents={**rules.documents, **files.documents},
        assumptions=(*rules.assumptions, *files.assumptions),
    )


def document_suspects(
    host: HostState, peers: Sequence[HostState], members: Sequence[Member]
) -> list[Suspect]:
    """Return the suspect firewall rules of a host, followed by the differences in its files."""
    return [*rule_suspects(host, peers, members), *file_suspects(host, peers, members)]
