"""Recognise the needs that are broken before and after a change only because of a guess."""

from functools import cached_property

from _mcast.assumptions import AssumptionCode
from _mcast.text import join_names
from _mcast_site.changes.needs.assessment import Assessment, NeedResult
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.cablings.snooping import question_about_snooping
from _mcast_site.changes.needs.catalogue import QUORUM, SSH
from _mcast_site.changes.needs.delivery import Health


class GuessedFaults:
    """Finds the input that would show whether a fault of OLD and NEW is real."""

    def __init__(self, cablings: Cablings, before: Assessment, after: Assessment) -> None:
        self._cablings, self._before, self._after = cablings, before, after

    def missing_input(self, before: NeedResult, after: NeedResult) -> str:
        """Return the files that would settle a need that is broken in both versions.

        Return an empty string if the input already shows the fault.
        """
        if before.is_guess and after.is_guess and not self._cablings.varies_all_guesses:
            return self.cabling_input
        if after.name == QUORUM or after.name.startswith("link"):
            if nodes := self._nodes_without_addresses():
                return f"the addresses of {join_names(nodes)}"
            return "the configuration of the querier" if self._may_have_unknown_querier else ""
        if after.name in {SSH, "api"} and (nodes := self._nodes_with_guessed_address(after)):
            return f"the network configuration of {join_names(nodes)}"
        return ""

    @property
    def cabling_input(self) -> str:
        """The files that would replace the guessed cables."""
        if self._after.state.switches:
            return "cables.csv or the neighbour tables of the switches"
        return "the configurations of the switches"

    @cached_property
    def _may_have_unknown_querier(self) -> bool:
        """Whether only snooping breaks NEW, and a trunk may lead to a querier outside the input."""
        states = self._before.state, self._after.state
        if self._cablings.is_start_known or not states[0].config.transport.needs_multicast:
            return False
        question = question_about_snooping(states, self._cablings.old_site, is_harmful=True)
        if question is None or question.code is not AssumptionCode.QUERIER:
            return False
        return Assessment(self._after.state.without_snooping()).membership.is_whole

    def _nodes_without_addresses(self) -> list[str]:
        """Return the nodes whose files show no address in either version, if no link fails without them.

        The output of ``ovs-vsctl show``, for example, describes a host but omits its addresses.
        """
        old, new = self._before.state, self._after.state
        nodes = []
        for name in sorted(old.running.keys() & new.running.keys()):
            has_address = bool(old.hosts[name].addresses or new.hosts[name].addresses)
            if new.hosts[name].configuration and not has_address:
                nodes.append(name)
        for link in self._links:
            if any(set(pair).isdisjoint(nodes) for pair in link.pairs):
                return []
        return nodes

    @property
    def _links(self) -> list[NeedResult]:
        return [need for name, need in self._after.needs.items() if name.startswith("link")]

    def _nodes_with_guessed_address(self, need: NeedResult) -> list[str]:
        """Return the nodes without files in a management need, if each failing pair has such a node.

        A cited firewall rule or a faulty corosync link shows a fault regardless of these nodes' addresses.
        """
        if need.place or any(link.health is Health.BROKEN for link in self._links):
            return []
        hosts = self._after.state.hosts
        nodes: set[str] = set()
        for pair in need.pairs:
            without_files = {name for name in pair if hosts[name].configuration is None}
            if not without_files:
                return []
            nodes |= without_files
        return sorted(nodes)
