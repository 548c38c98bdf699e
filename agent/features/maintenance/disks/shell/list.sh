# shellcheck shell=sh
for disk; do describe "$disk"; done
