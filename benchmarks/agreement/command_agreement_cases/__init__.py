"""The commands and the scoring of command_agreement.py."""
