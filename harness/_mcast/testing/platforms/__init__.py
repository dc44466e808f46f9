"""Test cases that reveal how switch platforms differ, which ``mcast platforms`` runs in a lab.

The package generates a scenario for each test case (``Situation``) and vendor profile, describes the observed
behaviour, and tabulates the results. The package has no knowledge of how a platform should behave. Every
result comes from a run.
"""
