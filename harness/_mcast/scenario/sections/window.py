"""The scenario model for the time window of an expectation."""

from collections.abc import Mapping
from typing import ClassVar, Self

from pydantic import Field, model_validator

from ..fields import Moment, TimeExpression
from ..strict import Strict


class Window(Strict):
    """The time window of an expectation. ``after`` is an alias of ``from`` for use with step names."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        "at": 'a delivery expectation covers a time window, so use "from" and "until"',
        "loss": 'use "result: {loss: {at_most: 1%}}" instead',
        "matrix": 'use "result: {matrix: {n1: all}}" instead',
        "from_": 'use "from" instead',
        "receivers": 'use "to" instead',
    }

    from_: TimeExpression | None = Field(
        None, alias="from", description="The start of the time window. Defaults to the start of the stream."
    )
    after: TimeExpression | None = Field(
        None, description='An alias of "from" that reads better with a step name: querier-dies + 10s.'
    )
    until: TimeExpression | None = Field(
        None, description="The end of the time window. Defaults to the end of the scenario."
    )
    why: str | None = Field(None, description="An explanation to show in the report.")

    @property
    def opens(self) -> tuple[str, Moment] | None:
        """The start of the time window, as a pair of the key used (``from`` or ``after``) and its value.

        The result is None if the expectation specifies no start.
        """
        if self.from_ is not None:
            return "from", self.from_
        return None if self.after is None else ("after", self.after)

    @model_validator(mode="after")
    def _check_single_start(self) -> Self:
        if self.from_ is not None and self.after is not None:
            raise ValueError('"after" is an alias of "from"; use only one of them')
        return self
