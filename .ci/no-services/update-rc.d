#!/bin/sh
# Registers a new SysV init script as disabled, and never enables one. Existing links stay as they are. See .ci/install.
force=
while [ "${1:-}" = -f ]; do force=-f; shift; done
case "${2:-}" in
    enable) exit 0 ;;
    defaults | start | stop) set -- "$1" defaults-disabled ;; # "start" and "stop" are old names for "defaults"
esac
exec /usr/sbin/update-rc.d $force "$@"
