"""The ``assumptions`` key of a scenario file.

The key lists the parts of the imported configurations that the scenario does not represent.
"""

from pydantic import ConfigDict, Field

from multicast_harness._internal.assumptions import Assumption, AssumptionCode, AssumptionKind
from ..strict import Strict


class AssumptionEntry(Strict):
    """One item of imported configuration that was ignored, guessed or approximated.

    To accept the assumption, delete this item from the scenario file.
    """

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
