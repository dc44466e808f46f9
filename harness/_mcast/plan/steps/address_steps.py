"""Resolve ``move_address`` steps, and track which node has each address."""

from collections.abc import Sequence

from _mcast.net.wire.membership import Address
from _mcast.scenario.sections.connections import MoveAddress
from ..resolve.names import ErrorCollector, Loc, Names
from ..types.connections import AddressMove
from ..types.model import ActionKind, PlanHost
from .changes import Change
from .power_steps import PowerSteps


class AddressSteps:
    """Resolves the address moves of a timeline in chronological order, and collects validation errors."""

    def __init__(
        self, names: Names, hosts: Sequence[PlanHost], power: PowerSteps, errors: ErrorCollector
    ) -> None:
        self._names = names
        self._hosts = {host.name: host for host in hosts}
        self._power = power
        self._errors = errors
        self._owners: dict[Address, str] = {}
        for host in hosts:
            for address in (host.address, host.address6):
                if address is not None:
                    self._owners[address] = host.owner

    def change(self, step: MoveAddress, loc: Loc) -> Change | None:
        """Return the change that a step makes, or None if the step is invalid."""
        new = self._find_owner(step.to, (*loc, "to"))
        old = "" if step.from_ is None else self._find_owner(step.from_, (*loc, "from"))
        if new is None or old is None or not self._power.check_running(new, (*loc, "to")):
            return None
        known = self._owners.get(step.address, "")
        if known and known != old:
            self._errors.add(loc, f'{known} has {step.address} at that time; specify "from: {known}"')
            return None
        # An address that the plan does not know may come from the node's own commands.
        if old and not known and not self._hosts[old].has_linux_state:
            message = f'{old} does not have {step.address}; assign it in an earlier step that has no "from"'
            self._errors.add((*loc, "from"), message)
            return None
        self._owners[step.address] = new
        move = AddressMove(address=step.address, old_owner=old, new_owner=new, is_announced=step.announce)
        return Change(kind=ActionKind.MOVE_ADDRESS, text=str(move), target=new, move=move)

    def _find_owner(self, name: str, loc: Loc) -> str | None:
        if not self._names.known("node", name, self._names.hosts, loc, self._errors):
            return None
        host = self._hosts.get(self._names.canonical(name))
        return None if host is None else host.owner
