"""Diagnosis of multicast faults: matching causes, their evidence, and how to confirm and fix them.

Facts are probe measurements or data extracted by parsers. ``diagnose`` scores the known causes against them
using ``RULES``, and ``conclusion`` formats the closing lines of a probe tool's output. This package has no
side effects and uses only the standard library.
"""
