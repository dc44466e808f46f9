"""The option that lifts the protection of the host, for the commands that build labs."""

import click

host_control_option = click.option(
    "--allow-host-control",
    is_flag=True,
    help="Let programs in the lab set this host's clock, reboot it, load modules and use its watchdog.",
)
