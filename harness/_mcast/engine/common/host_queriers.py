"""The state machine of a host's querier and its records, for all backends."""

from collections.abc import Callable, Iterable

from _mcast.net.protocols.effects import Effect, MessageSeen, SnoopingTable, TableChange
from _mcast.net.protocols.last_hop_router import HELLO_PERIOD_S, LastHopRouter
from _mcast.net.protocols.querier import Querier
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.plan.types.routing import Forwarding, PlanRoute, stays_on_link
from .protocol_records import Journal

MembersChanged = Callable[[str, TableChange], None]
"""A callback for a change in the membership table or the election of the named router interface."""


class QuerierRole:
    """What the routes require of the queriers on one interface.

    An interface with assumed static routes only records its members. If the routes follow the members, each
    change is also passed to ``on_members``. A proxy also passes on the results of the querier election.
    """

    def __init__(self, host: str, routes: Iterable[PlanRoute], on_members: MembersChanged) -> None:
        self._host = host
        self._route = next((route for route in routes if route.goes_out == host), None)
        self._forwarding = Forwarding.STATIC if self._route is None else self._route.forwarding
        self._is_proxy = self._route is not None and bool(self._route.reports_on)
        self._on_members = on_members

    def create(self, config: QuerierConfig, port: str, speed: float = 1.0) -> Querier:
        """Return the state machine for a configuration whose times are already divided by ``speed``."""
        if self._route is None or self._forwarding is Forwarding.STATIC:
            return Querier(config, ports=(port,))
        if self._is_proxy:  # A proxy sends no PIM hellos.
            return LastHopRouter(config, port)
        if self._forwarding is Forwarding.MEMBERS:
            return LastHopRouter(config, port, hello_period_s=HELLO_PERIOD_S / speed)
        is_excused = self._route.has_assumed_version and config.address.version == 4
        return LastHopRouter(config, port, excuses_own_version=is_excused)

    def link_up(self, querier: Querier, now: float) -> list[Effect]:
        """Return the effects of a link that has come up."""
        if isinstance(querier, LastHopRouter) and self._forwarding is Forwarding.MEMBERS:
            return querier.link_up(now)
        return []

    def record(self, journal: Journal, querier: Querier, effect: Effect, now: float) -> None:
        """Record an effect other than a frame to send."""
        follows_members = self._forwarding is Forwarding.MEMBERS
        match effect:
            case TableChange() if effect.group is None or not stays_on_link(effect.group):
                if self._is_proxy or (effect.table is SnoopingTable.MEMBER and follows_members):
                    self._on_members(self._host, effect)
                journal.changed(querier.config.dialect, effect, now)
            case MessageSeen(what="query") if follows_members:
                journal.heard(querier.config.dialect, effect, now)
            case _:
                pass
