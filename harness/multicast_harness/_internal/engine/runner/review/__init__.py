"""Check that a passing run of a user's scenario has proved its claim.

The scenarios that audits, diagnoses and rehearsals generate have their own controls, and are not reviewed.
"""
