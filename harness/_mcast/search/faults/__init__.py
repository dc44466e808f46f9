"""Search for a sequence of faults that violates an invariant, and shrink it to a minimal timeline.

``space`` lists the faults that a network allows, and ``generation`` combines them into schedules with
Hypothesis. ``loop`` runs the schedules against a subject from ``expectations`` or ``nemesis``.
"""
