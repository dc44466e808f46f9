"""The complete firewall of each node, from all of its tools, for evaluation and for loading in a lab."""
