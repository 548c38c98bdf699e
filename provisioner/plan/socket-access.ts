/** Members of this group may use the agent's socket (docs/internals/decisions/0002). */
export const SOCKET_GROUP = 'robonet';

/**
 * Shell commands, run as root once the agent listens. A new group membership applies only from the next login, so the socket's owner is
 * the user in `$1`, or else the group's newest member. Without the group, the socket stays root's.
 */
export const shareSocketScript = [
  `entry=$(getent group ${SOCKET_GROUP}) || exit 0`,
  'owner=${1:-${entry##*[:,]}}',
  'chmod 0751 /run/robonet',
  `chgrp ${SOCKET_GROUP} /run/robonet/agent.sock`,
  'chown -- "${owner:-0}" /run/robonet/agent.sock',
].join('; ');

/**
 * Shell commands that let the socket's users read why the agent stopped (agent/api/last-end.ts). They run as root after
 * it has stopped.
 */
export const shareEndScript = [
  '[ -f /run/robonet/ended.json ] || exit 0',
  `entry=$(getent group ${SOCKET_GROUP}) || exit 0`,
  'owner=${entry##*[:,]}',
  `chown -h -- "\${owner:-0}:${SOCKET_GROUP}" /run/robonet/ended.json`,
].join('; ');

/**
 * A shell command that returns the agent's socket to root. Under systemd the agent has no capabilities, so it could not
 * probe a stale socket that another user owns.
 */
export const reclaimSocketScript = '[ ! -S /run/robonet/agent.sock ] || chown 0 /run/robonet/agent.sock';
