"""Check that a passing run of a user's scenario has proved its claim.

The trial runs of audits, diagnoses and rehearsals are not reviewed, but the scenarios that they write are.
"""
