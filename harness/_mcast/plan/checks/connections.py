"""Expectations that connections work or fail."""

from _mcast.scenario.sections.connections import Connects
from ..resolve.names import Loc
from ..types.connections import PlanConnections
from ..types.model import ExpectConnections, Origin
from .reader import Reader


class ConnectionReader(Reader):
    """Resolves ``connects`` expectations and collects validation errors."""

    def read(
        self, written: Connects, loc: Loc, where: Origin, entries: tuple[PlanConnections, ...]
    ) -> ExpectConnections | None:
        """Resolve an expectation. Return None if its traffic entry or its time is invalid."""
        pairs = {entry.name: entry.pairs for entry in entries}
        name, at_s = written.connects, self.times.at_s(written.at, (*loc, "at"))
        if name not in pairs:
            self.errors.add_unknown((*loc, "connects"), "connections entry", name, pairs)
            return None
        excepted = tuple((sender, receiver) for sender, receiver in written.except_)
        for index, (sender, receiver) in enumerate(excepted):
            if (sender, receiver) not in pairs[name]:
                message = f"{name} has no connection from {sender} to {receiver}"
                self.errors.add((*loc, "except", index), message)
        senders = self.names.who(written.senders, (*loc, "senders"), self.errors, everyone=self.names.nodes)
        receivers = self.names.who(written.to, (*loc, "to"), self.errors, everyone=self.names.nodes)
        selected = {pair for pair in pairs[name] if pair[0] in senders and pair[1] in receivers}
        must_fail = written.result == "none"
        if selected <= set(excepted) and "result" not in written.model_fields_set:
            must_fail = True  # "all connections work, except all of them"
        else:
            selected -= set(excepted)
        if pairs[name] and not selected:
            self.errors.add(loc, f"there is nothing to check, because no connection of {name} is selected")
        if at_s is None:
            return None
        ignored = tuple(pair for pair in pairs[name] if pair not in selected)
        return ExpectConnections(where=where, name=name, at_s=at_s, excepted=ignored, must_fail=must_fail)
