"""The base class of all scenario models."""

from collections.abc import Mapping
from typing import Any, ClassVar

from pydantic import BaseModel, ConfigDict


class Strict(BaseModel):
    """The base class of all scenario models. Instances are immutable, and unknown keys are rejected."""

    model_config = ConfigDict(frozen=True, extra="forbid", str_strip_whitespace=True, defer_build=True)

    elsewhere: ClassVar[Mapping[str, str]] = {}
    """Error hints for keys that users often put in the wrong section of a scenario file.

    Each hint states where the key belongs.
    """

    def given_values(self, names: Mapping[str, str]) -> dict[str, Any]:
        """Return the values that the file specifies for the keys of ``names``, under their new names."""
        return {name: getattr(self, key) for key, name in names.items() if key in self.model_fields_set}
