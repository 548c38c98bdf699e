# shellcheck shell=sh
# Usage: PROGRAM [OTHER PACKAGE]... A package list that cannot be refreshed may still do.
if command -v "$1"; then exit; fi
export DEBIAN_FRONTEND=noninteractive
apt-get -q update </dev/null || true
apt-get -q -y -o DPkg::Lock::Timeout=300 install --no-install-recommends --no-remove "$@" </dev/null
