"""Hide the secrets of the programs' environment in the records and the plan that a run folder stores."""

import os
import re
from dataclasses import replace

from _mcast.analysis.observations.boots import BootError, JournalLine
from _mcast.analysis.observations.model import Record
from _mcast.analysis.observations.program_records import (
    MAX_LINE_LENGTH,
    LogRead,
    ProgramOutput,
    ProgramStarted,
)
from _mcast.plan.types.expected import Expectation, ExpectProgram
from _mcast.plan.types.model import Plan
from _mcast.secrets import hide_known_secrets, remember_secrets


class SecretFilter:
    """Converts a run's records into their stored form, on which the expectations have the same result."""

    def __init__(self, plan: Plan) -> None:
        remember_secrets(os.environ.items())
        for program in plan.programs:
            remember_secrets(program.environment)
        self._patterns = [item.pattern for item in plan.expectations if isinstance(item, ExpectProgram)]
        self._cut: set[tuple[str, str, bool]] = set()
        """The output streams whose last line may have been ended because of its length."""

    def apply(self, record: Record) -> Record:
        """Return a record without the known secrets."""
        match record:
            case ProgramOutput():
                return self._filter_output(record)
            case ProgramStarted():
                return replace(record, command=hide_known_secrets(record.command))
            case LogRead():
                text = hide_known_secrets(record.text, is_fragment=True)
                return replace(record, path=hide_known_secrets(record.path), text=text)
            case JournalLine():
                return replace(record, text=hide_known_secrets(record.text))
            case BootError():
                return replace(record, messages=tuple(map(hide_known_secrets, record.messages)))
            case _:
                return record

    def _filter_output(self, record: ProgramOutput) -> ProgramOutput:
        stream = record.program, record.host, record.stderr
        is_continued = stream in self._cut
        if len(record.text) > MAX_LINE_LENGTH:
            self._cut.add(stream)
        elif not record.partial:
            self._cut.discard(stream)
        is_fragment = record.partial or is_continued or stream in self._cut
        text = hide_known_secrets(record.text, is_fragment=is_fragment)
        if text == record.text:
            return record
        inverted = []
        for pattern in self._patterns:
            stored = hide_known_secrets(pattern)
            if bool(re.search(pattern, record.text)) != bool(re.search(stored, text)):
                inverted.append(stored)
        return replace(record, text=text, inverted=tuple(inverted))


def without_known_secrets(plan: Plan) -> Plan:
    """Return a plan without the known secrets in its programs' arguments and its expectations' patterns."""
    programs = [replace(item, argv=tuple(map(hide_known_secrets, item.argv))) for item in plan.programs]
    expectations = tuple(map(hide_in_expectation, plan.expectations))
    return replace(plan, programs=tuple(programs), expectations=expectations)


def hide_in_expectation(expectation: Expectation) -> Expectation:
    """Hide the known secrets in an expectation's pattern, and in its quotation from the scenario file."""
    if not isinstance(expectation, ExpectProgram):
        return expectation
    where = replace(expectation.where, text=hide_known_secrets(expectation.where.text))
    return replace(expectation, where=where, pattern=hide_known_secrets(expectation.pattern))
