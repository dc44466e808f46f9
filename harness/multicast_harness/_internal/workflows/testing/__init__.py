"""Labs that test code controls step by step, with the user's own programs on the nodes."""

from multicast_harness._internal.workflows.testing.lab import Lab, Node, open_lab
from multicast_harness._internal.workflows.testing.program import OutputLine, Program
from multicast_harness._internal.workflows.testing.session import LabFailure

__all__ = ["Lab", "LabFailure", "Node", "OutputLine", "Program", "open_lab"]
