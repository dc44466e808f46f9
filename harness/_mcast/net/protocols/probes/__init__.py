"""The probe tools omping, ssmping, asmping and mcfirst as state machines that use no I/O or clock."""
