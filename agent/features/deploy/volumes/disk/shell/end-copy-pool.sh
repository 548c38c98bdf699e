# shellcheck shell=sh
# Deletes the bases that copy-pool.sh has left.
pool=$1
drop "$pool"/.move/*/base-* "$pool/.move"
