"""The record of a case, and the summary of many records."""

import json
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass

from benchmarks.agreement.command_agreement_cases.commands import CHECK, ERROR, LAB, PREDICTION, Statement
from support.changes.layout_changes.model import Health

MAX_UNVERIFIED_SHARE = 0.15


@dataclass(frozen=True, kw_only=True)
class Record:
    """A case, with the statement of each command that ran."""

    seed: int
    layout: str
    change: str
    is_multicast: bool
    expected: Health
    statements: Mapping[str, Statement]

    @classmethod
    def from_json(cls, line: str) -> Record:
        """Parse a line that ``to_json`` has returned."""
        data = json.loads(line)
        statements = {}
        for command, fields in data["statements"].items():
            converted = {"health": Health(fields["health"]), "doubts": tuple(fields["doubts"])}
            statements[command] = Statement(**fields | converted)
        return cls(**data | {"expected": Health(data["expected"]), "statements": statements})

    def to_json(self) -> str:
        """Return the record as one line of JSON."""
        return json.dumps(asdict(self))

    @property
    def title(self) -> str:
        return f"seed {self.seed}, {self.layout}, {self.change}"

    @property
    def is_contradiction(self) -> bool:
        """Whether one command calls the end state healthy, and another calls it not healthy."""
        stated = {statement.health for statement in self.statements.values()}
        return stated >= {Health.HEALTHY, Health.NOT_HEALTHY}

    @property
    def has_error(self) -> bool:
        """Whether a command raised an exception."""
        return any(statement.status == ERROR for statement in self.statements.values())

    @property
    def is_lab_unverified(self) -> bool:
        """Whether the rehearsal in the lab has no verdict, or has no statement about the end state."""
        lab = self.statements.get(LAB)
        return lab is not None and (lab.status == "unverified" or lab.health is Health.UNDECIDED)

    def wrong_commands(self, stated: Health) -> list[str]:
        """Return the commands that state the given health, although the generator expects the opposite."""
        if self.expected in {stated, Health.UNDECIDED}:
            return []
        return [command for command, statement in self.statements.items() if statement.health is stated]

    def __str__(self) -> str:
        results = (f"{command}: {each.health} ({each.status})" for command, each in self.statements.items())
        return f"{self.title}; expected: {self.expected}; {'; '.join(results)}"


def meets_threshold(records: Sequence[Record]) -> bool:
    """Return whether the commands agree, none raises an exception, and few lab results are unverified."""
    if any(record.is_contradiction or record.has_error for record in records):
        return False
    lab_count = sum(LAB in record.statements for record in records)
    return sum(record.is_lab_unverified for record in records) <= MAX_UNVERIFIED_SHARE * lab_count


def summary(records: Sequence[Record]) -> Iterator[str]:
    """Yield the lines of the summary."""
    layouts = {record.layout for record in records}
    multicast_count = sum(record.is_multicast for record in records)
    yield f"{len(records)} changes in {len(layouts)} layouts, of which {multicast_count} concern multicast"
    yield from _table(records)
    yield from _listing("Contradictions", [record for record in records if record.is_contradiction])
    yield from _listing("Exceptions", [record for record in records if record.has_error])
    for stated in (Health.HEALTHY, Health.NOT_HEALTHY):
        wrong = [record for record in records if record.wrong_commands(stated)]
        yield from _listing(f'Called "{stated}" against the expectation', wrong)
    yield from _failures_with_healthy_end(records)
    yield from _unverified_labs(records)


def _table(records: Sequence[Record]) -> Iterator[str]:
    yield f"{'':<18}{''.join(f'{health:>13}' for health in Health)}{'CPU time':>13}"
    for command in (CHECK, PREDICTION, LAB):
        statements = [record.statements[command] for record in records if command in record.statements]
        if statements:
            counts = Counter(statement.health for statement in statements)
            cpu_s = sum(statement.cpu_s for statement in statements)
            yield f"{command:<18}{''.join(f'{counts[health]:>13}' for health in Health)}{cpu_s:>11.0f} s"


def _listing(title: str, records: Sequence[Record]) -> Iterator[str]:
    yield f"{title}: {len(records)}"
    for record in records:
        yield f"  {record}"


def _failures_with_healthy_end(records: Sequence[Record]) -> Iterator[str]:
    """Yield the commands that fail for another reason than the end state, such as an unsafe order."""
    lines = []
    for record in records:
        for command, statement in record.statements.items():
            if statement.status == "failed" and statement.health is Health.HEALTHY:
                lines.append(f"  {record.title}; {command}: {statement.verdict}")
    yield f"Failures with a healthy end state: {len(lines)}"
    yield from lines


def _unverified_labs(records: Sequence[Record]) -> Iterator[str]:
    lab_count = sum(LAB in record.statements for record in records)
    if not lab_count:
        return
    unverified = [record for record in records if record.is_lab_unverified]
    yield f"Unverified lab results: {len(unverified)} of {lab_count} ({len(unverified) / lab_count:.0%})"
    for record in unverified:
        lab = record.statements[LAB]
        yield f"  {record.title}: {'; '.join(lab.doubts) or lab.verdict}"
