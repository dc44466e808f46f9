"""The probe tools omping, ssmping, asmping and mcfirst as state machines that use no I/O or clock.

The original programs run only in real time with one process per node, and omping is no longer packaged. Each
state machine has one driver for sockets and one for the model. Tests compare the tools with Debian's ssmping
and with captured omping packets.

The servers answer UDP from any source, so a forged request could make them flood a third party. A tool
therefore sends no more bytes to an address than it has received from it, and limits the rate wherever the
protocol requires a longer reply. ssmping, asmping and mcfirst never answer a datagram. A forged peer address
can still reset that peer's omping session once per second. Ordinary ssmping requests are not rate-limited,
and the group receives a copy of each reply.
"""
