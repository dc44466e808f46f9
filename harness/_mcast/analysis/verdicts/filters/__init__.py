"""The effect of packet filters on the control messages that a verdict depends on."""
