"""The changes and the scoring of command_agreement.py."""
