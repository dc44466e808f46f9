"""The settings of a switch that are compared in a change, but are not simulated."""
