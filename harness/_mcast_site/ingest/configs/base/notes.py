"""The parsers' notes on which later stages base a decision."""

from enum import Enum
from typing import NamedTuple


class NoteCode(Enum):
    """The kind of a note on a line. The value is the template of its text."""

    UNDEFINED = "{} is not defined in the input"
    NO_ACCEPTING_TERM = "the filter {} has no term that accepts packets"
    UNSUPPORTED_ENTRY = "this access list is ignored because line {} is not supported"
    INEXACT_LIST = "this access list is ignored because the model cannot represent it exactly"
    MISSPELT_KEY = "{} is probably misspelt, and netplan rejects unknown keys"
    DIVERTING_ROUTE = "this route can divert cluster traffic, and routes are not modelled"
    MISSING_PREFIX = "an address without a prefix length is rejected or gets a default length"
    UNKNOWN_ZONE = "the rules of this firewalld zone are not known"
    PARTIAL_WILDCARD = "this wildcard is applied only to ports that other lines mention"
    MARKING_POLICY = "the marking and queueing of packets are not modelled"
    REFERENCED_OBJECT = "the rules of access lists and policies are not modelled"
    """The line matters only because another unmodelled line refers to its list or policy."""


class CodedNote(NamedTuple):
    """A note with a code. ``subject`` fills the template."""

    code: NoteCode
    subject: str = ""

    def __str__(self) -> str:
        return self.code.value.format(self.subject)


Note = str | CodedNote
CORRECTIONS = {
    NoteCode.UNDEFINED: "correct the name, or add its definition",
    NoteCode.NO_ACCEPTING_TERM: "end the filter with a term that accepts the other packets",
    NoteCode.MISSPELT_KEY: "correct the key",
    NoteCode.DIVERTING_ROUTE: "exclude the node's own subnets from the route",
}
"""The remedies for the lines that are probably errors."""
