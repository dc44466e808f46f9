"""Compare the resolved state of switches before and after a change."""
