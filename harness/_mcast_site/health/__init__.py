"""The health of a cluster, in one form for the nodes' outputs, the model and a lab."""
