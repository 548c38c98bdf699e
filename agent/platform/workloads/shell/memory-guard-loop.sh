# shellcheck shell=bash disable=SC2154
# Follows memory-guard.sh. The loop uses only builtins, so it needs neither a new process nor the disk.
# It waits by reading a silent pipe.
rm -f "$report.pipe"
mkfifo "$report.pipe" && exec 3<>"$report.pipe" && rm "$report.pipe" || exit
while :; do
  step
  printf -v seconds %d.%03d $((pause_ms / 1000)) $((pause_ms % 1000))
  read -r -t "$seconds" -u 3
done
