/** A shell script that runs a command, and kills its process group when the parent's end of descriptor 3 closes. */
const WATCH_PARENT = `( (trap '' TERM INT; read -r _ <&3; kill -KILL 0) >/dev/null 2>&1 & ); exec "$@" 3<&-`;

/** Arguments of `/bin/sh` that run a command so that it dies with its parent. Spawn it detached, with a pipe as descriptor 3. */
export function withWatchdog(command: readonly string[]): string[] {
  return ['-c', WATCH_PARENT, 'sh', ...command];
}
