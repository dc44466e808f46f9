"""Order the steps of a change, rehearse them in a lab, and write their runbook."""
