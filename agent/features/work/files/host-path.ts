/** The path at which the agent's systemd unit mounts the machine's /tmp, read-only. The agent's own /tmp is private. */
const HOST_TMP = process.env['HOST_TMP'];

/** Translates a path on the machine into the path at which the agent can read it. Only paths under /tmp differ. */
export function hostPath(path: string): string {
  return HOST_TMP !== undefined && /^\/tmp(?:\/|$)/.test(path) ? `${HOST_TMP}${path.slice('/tmp'.length)}` : path;
}
