/** The agent's service has a private /tmp. Its unit mounts the machine's own, read-only, at the path in this variable. */
const HOST_TMP = process.env['HOST_TMP'];

/** Where the agent finds a path of the machine. */
export function hostPath(path: string): string {
  return HOST_TMP !== undefined && /^\/tmp(?:\/|$)/.test(path) ? `${HOST_TMP}${path.slice('/tmp'.length)}` : path;
}
