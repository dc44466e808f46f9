"""The ``assumptions`` and ``accept`` keys of a scenario file.

The first lists the parts of the imported configurations that the scenario does not represent. The second
lists the assumptions that the author has reviewed.
"""

from pydantic import ConfigDict, Field, field_validator

from _mcast.assumptions import Assumption, AssumptionCode, AssumptionKind
from _mcast.verdict.acceptance import Acceptance
from ..strict import Strict


class AssumptionEntry(Strict):
    """One item of imported configuration that was ignored, guessed or approximated."""

    model_config = ConfigDict(coerce_numbers_to_str=True)

    kind: AssumptionKind = Field(description="The reason why the scenario does not cover the input.")
    code: AssumptionCode = Field(
        AssumptionCode.UNSPECIFIED, description="The stable identifier of this class of assumptions."
    )
    parameters: dict[str, str] = Field({}, description="The names and values that the code defines.")
    file: str = Field(min_length=1, description="The input file.")
    line: int = Field(0, ge=0, description="The line number, or 0 for the whole file.")
    text: str = Field("", description="The input line, with secrets removed.")
    reason: str = Field(
        min_length=1, description="A description of what was ignored, guessed or approximated."
    )

    def as_assumption(self) -> Assumption:
        """Convert this entry of a scenario file to the ``Assumption`` object that plans and reports use."""
        return Assumption.from_data(dict(self))


class AcceptEntry(Strict):
    """A reviewed assumption, which no longer withholds a pass."""

    model_config = ConfigDict(coerce_numbers_to_str=True)

    code: AssumptionCode = Field(description="The code of the assumptions to accept.")
    subject: str = Field(
        "", description="The subject that the run has printed, or a prefix of it, such as juniper-ex."
    )
    parameters: dict[str, str] = Field(
        {}, description='Accept only assumptions with these parameters. "text" is the quoted input.'
    )
    why: str = Field(description="The reason why the assumption is acceptable. Results show this text.")

    @field_validator("why")
    @classmethod
    def _require_reason(cls, why: str) -> str:
        if not why.strip():
            raise ValueError('"why" is empty; state why the assumption is acceptable')
        return " ".join(why.split())

    def as_acceptance(self) -> Acceptance:
        """Convert this entry of a scenario file to the object that plans and reports use."""
        parameters = tuple(self.parameters.items())
        return Acceptance(code=self.code, subject=self.subject, parameters=parameters, why=self.why)
