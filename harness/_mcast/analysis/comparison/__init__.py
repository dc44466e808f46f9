"""Comparison of two runs of one plan, to find where and when they first differ.

``compare`` takes a plan and the records of two runs, from the same or different backends, and returns a
``Comparison``. This package has no side effects.
"""
