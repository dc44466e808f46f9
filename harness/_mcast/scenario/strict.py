"""The base class of all scenario models."""

from collections.abc import Mapping
from typing import ClassVar

from pydantic import BaseModel, ConfigDict


class Strict(BaseModel):
    """The base class of all scenario models. Instances are immutable, and unknown keys are rejected."""

    model_config = ConfigDict(frozen=True, extra="forbid", str_strip_whitespace=True, defer_build=True)

    elsewhere: ClassVar[Mapping[str, str]] = {}
    """Error hints for keys that users often put in the wrong section of a scenario file.

    Each hint states where the key belongs.
    """
