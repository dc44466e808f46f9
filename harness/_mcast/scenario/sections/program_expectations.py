"""Scenario models for expectations about the output and exit statuses of user programs."""

import re
from collections.abc import Mapping
from typing import Annotated, ClassVar, Self

from pydantic import AfterValidator, Field, StringConstraints, model_validator

from ..fields import HostSelection, Length, Name
from .window import Window


def _check_pattern(pattern: str) -> str:
    try:
        re.compile(pattern)
    except re.error as error:
        raise ValueError(f"invalid regular expression: {error}") from None
    return pattern


_Pattern = Annotated[
    str, StringConstraints(strip_whitespace=False, min_length=1), AfterValidator(_check_pattern)
]


class ProgramWindow(Window):
    """The hosts and the time window of an expectation about a program."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        "at": 'this expectation covers a time window, so use "from" with "until" or "within"',
        "to": 'use "on" instead',
    }

    on: HostSelection = Field(
        ("all",), description="The hosts, each checked separately. Defaults to all that run the program."
    )
    within: Length | None = Field(None, description='The length of the time window, instead of "until".')

    @model_validator(mode="after")
    def _check_single_end(self) -> Self:
        if self.within is not None and self.until is not None:
            raise ValueError('"within" and "until" both end the time window; use only one of them')
        return self


class Prints(ProgramWindow):
    """A line that a program is expected to print during a time window."""

    prints: Name = Field(description="The name of the program, as defined under programs.")
    line: _Pattern = Field(description="A regular expression that may match anywhere in a line.")


class NeverPrints(ProgramWindow):
    """A line that a program must not print during a time window."""

    never_prints: Name = Field(description="The name of the program, as defined under programs.")
    line: _Pattern = Field(description="A regular expression that may match anywhere in a line.")


class Exits(ProgramWindow):
    """The expected exit of a program during a time window."""

    exits: Name = Field(description="The name of the program, as defined under programs.")
    status: int = Field(0, ge=-64, le=255, description="The exit status, or the negated number of a signal.")
