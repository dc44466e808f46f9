"""The filters between the nodes and the devices outside the input."""
