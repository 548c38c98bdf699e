# shellcheck shell=sh
# Prints the units that count an out-of-memory kill in their control group, and systemd's latest lines about stops and
# SIGKILL, for `parseKilledUnits`.
grep -rls '^oom_kill [1-9]' --include=memory.events --include=memory.oom_control \
  /sys/fs/cgroup/system.slice/robonet-* /sys/fs/cgroup/memory/system.slice/robonet-* || true
# A container's unit ends a moment after its process.
sleep 5
# A stop may have begun long before its SIGKILL.
journalctl -q -o cat --since=-1h --until=-20s _PID=1 | grep -E '^Stopp(ing|ed) robonet-' | tail -n 100 || true
journalctl -q -o cat --since=-20s _PID=1 | grep -E '^Stopp(ing|ed) robonet-|Main process exited.*status=(137|9/KILL)' || true
