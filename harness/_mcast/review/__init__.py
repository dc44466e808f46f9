"""Decide whether a run that meets its expectations is a pass.

Every front end uses ``assess``, or ``Runs`` for labs. The trial runs of audits, diagnoses and rehearsals are
not reviewed, but the scenarios that they write are.
"""
