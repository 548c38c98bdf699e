#!/bin/sh
# Appends the time, the node, its room and its processor's temperature in m°C to /data/readings.csv.
set -eu
trap 'exit 0' TERM

while :; do
  value=$(cat /sys/class/thermal/thermal_zone0/temp 2>/dev/null) || value=
  line="$(date -u +%FT%TZ),$ROBONET_NODE,${ROBONET_LABEL_ROOM:-},$value"
  echo "$line" >>/data/readings.csv
  echo "$line"
  sleep "$INTERVAL" &
  wait
done
