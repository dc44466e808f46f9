"""Plan a network that ``configure`` steps change: plan each state separately, and build their union."""
