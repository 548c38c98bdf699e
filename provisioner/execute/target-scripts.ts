/**
 * The fixed POSIX sh scripts that run on a target as root. They take parameters; no text is interpolated.
 *
 * Before a step acts, it writes its undo script to `undo/` in the staging folder. A guard process there runs those scripts in reverse if the lease is not
 * renewed, so a lost connection leaves no trace. `mkdir verdict` is the commit point: only one of the join and the guard can create that folder.
 */

/**
 * Rolls back the run with the staging folder `$1`: runs the undo scripts in reverse, unless the join has committed, and
 * removes the folder. If removing the service times out, the executable stays: without it, a running agent would look
 * healthy until its restart.
 */
export const rollbackScript = `
dir=$1; cd /
[ -d "$dir" ] || exit 0
if [ -e "$dir/done" ]; then rm -rf "$dir"; exit 0; fi
if mkdir "$dir/verdict" 2>/dev/null; then : > "$dir/verdict/rollback"
elif [ ! -e "$dir/verdict/rollback" ]; then exit 0
fi
limit=; command -v timeout >/dev/null 2>&1 && limit='timeout 40'
for f in "$dir"/pid.*; do [ -s "$f" ] && kill -9 "$(cat "$f")" 2>/dev/null; done
for f in $(ls -r "$dir/undo" 2>/dev/null); do
  $limit sh "$dir/undo/$f" "$dir" >/dev/null 2>&1 </dev/null
  if [ $? = 124 ] && [ "$f" = 40-service ]; then rm -rf "$dir"; exit 124; fi
done
rm -rf "$dir"
exit 0
`;

/**
 * The guard process, which rolls back the staging folder `$1` once its lease has not been renewed for `$2` seconds. It
 * counts its own seconds, so a clock jump does not matter.
 */
export const guardScript = `
dir=$1; patience=$2; cd /
trap '' HUP INT TERM
echo $$ > "$dir/guard.new" && mv "$dir/guard.new" "$dir/guard.pid"
last=; quiet=0
while [ -d "$dir" ]; do
  sleep 1
  now=$(cat "$dir/lease" 2>/dev/null)
  if [ "$now" = "$last" ]; then quiet=$((quiet + 1)); else quiet=0; last=$now; fi
  [ "$quiet" -lt "$patience" ] || sh "$dir/rollback.sh" "$dir"
done
`;

/** Exit code of the scripts below when another run works on the same host. */
export const OCCUPIED_EXIT = 17;

/**
 * Creates a staging folder with the prefix `$1`, starts its guard process, and prints the folder. `$2` is the lease
 * timeout in seconds, `$3` the guard script, `$4` the rollback script. Each run starts its guard before it looks for
 * another's, so of two concurrent runs at least one sees the other and backs off.
 */
export const openStagingScript = `
set -eu; umask 022
parent=$(dirname "$1"); made=no
if [ ! -d "$parent" ]; then mkdir -p "$parent"; made=yes; fi
umask 077
dir=$(mktemp -d "$1XXXXXXXX")
trap 'rm -rf "$dir"' EXIT
mkdir "$dir/undo"
if [ $made = yes ]; then printf '(sleep 2; rmdir %s) >/dev/null 2>&1 &\\n' "$parent" > "$dir/undo/00-parent"; fi
printf '%s' "$3" > "$dir/guard.sh"; printf '%s' "$4" > "$dir/rollback.sh"; echo 0 > "$dir/lease"
if command -v setsid >/dev/null 2>&1; then setsid sh "$dir/guard.sh" "$dir" "$2" </dev/null >/dev/null 2>&1 &
else nohup sh "$dir/guard.sh" "$dir" "$2" </dev/null >/dev/null 2>&1 &
fi
tries=0
while [ ! -s "$dir/guard.pid" ] && [ $tries -lt 50 ]; do sleep 0.1; tries=$((tries + 1)); done
[ -s "$dir/guard.pid" ]
for other in "$1"*; do
  if [ "$other" != "$dir" ] && [ -s "$other/guard.pid" ] && kill -0 "$(cat "$other/guard.pid")" 2>/dev/null; then exit ${String(OCCUPIED_EXIT)}; fi
done
trap - EXIT
printf '%s\\n' "$dir"
`;

/**
 * Rolls back another run's staging folder `$1`, or exits with `OCCUPIED_EXIT` while its guard process is alive. A
 * folder without a guard may be half created or half removed, so it gets the time that `openStagingScript` allows a
 * guard to start.
 */
export const clearLeftoverScript = `
tries=0
while [ -d "$1" ] && ! guard=$(cat "$1/guard.pid" 2>/dev/null) && [ $tries -lt 50 ]; do sleep 0.1; tries=$((tries + 1)); done
[ -d "$1" ] || exit 0
kill -0 "$guard" 2>/dev/null && exit ${String(OCCUPIED_EXIT)}
[ -f "$1/rollback.sh" ] && sh "$1/rollback.sh" "$1"
rm -rf "$1"
`;

/** Renews the lease of the staging folder `$1` by writing the new number `$2`. Fails if the host has rolled back. */
export const leaseScript = `[ -d "$1" ] && [ ! -e "$1/verdict/rollback" ] && echo "$2" > "$1/lease"`;

/**
 * Unpacks the agent from stdin into the staging folder `$1` with the program `$2` (gzip or zstd). Records its pid, so
 * that the guard process can kill a stuck upload.
 */
export const pushScript = `set -eu; umask 077; echo $$ > "$1/pid.push"; exec "$2" -dc > "$1/agent"`;

/**
 * Prints the SHA-256 of the agent in the staging folder `$1`, read by a process separate from the upload. Prefers
 * openssl, which uses the processor's SHA instructions.
 */
export const verifyScript = `rm -f "$1/pid.push"; sync "$1/agent" 2>/dev/null || sync; openssl dgst -sha256 -r < "$1/agent" 2>/dev/null || sha256sum < "$1/agent"`;

/**
 * Writes the manifest from stdin to the path `$3` in the state folder `$2`, and its undo script to the staging folder
 * `$1`.
 */
export const manifestScript = `
set -eu; umask 077
printf 'rm -f %s; rmdir %s\\n' "$3" "$2" > "$1/undo/20-manifest"
mkdir -p "$2"; cat > "$3.new"; mv -f "$3.new" "$3"
`;

/** Moves the agent from the staging folder `$1` to the path `$2`, and keeps any previous executable for a rollback. */
export const installScript = `
set -eu
if [ -e "$2" ]; then ln "$2" "$1/previous" 2>/dev/null || cp -p "$2" "$1/previous"; printf 'mv -f "$1/previous" %s\\n' "$2" > "$1/undo/30-executable"
else printf 'rm -f %s\\n' "$2" > "$1/undo/30-executable"; fi
chmod 0755 "$1/agent"; chown 0:0 "$1/agent"; mv -f "$1/agent" "$2"
`;

/**
 * Installs the service with the executable `$2`, after writing its undo script to the staging folder `$1`. `$3` is
 * `purge` or `keep`, for the agent's data in a rollback. The other arguments are the paths that provisioning created.
 */
export const serviceScript = `
set -eu
dir=$1; program=$2; purge=$3; shift 3
{ if [ "$purge" = purge ]; then printf '%s agent uninstall --purge --yes\\n' "$program"; else printf '%s agent uninstall\\n' "$program"; fi
  for path in "$@"; do case $path in "$program"|/usr/local/bin) ;; *) printf 'rm -rf %s\\n' "$path" ;; esac; done
} > "$dir/undo/40-service"
exec "$program" agent install --json
`;

/**
 * Runs the agent `$2` to join or create a mesh, and commits the run on success. `$1` is the staging folder, `$3` the
 * manifest's path, the rest the agent's arguments, and stdin the invitation. The agent's output goes to files first, so
 * that a lost connection cannot end it halfway.
 */
export const joinScript = `
dir=$1; program=$2; manifest=$3; shift 3
printf '%s leave\\n' "$program" > "$dir/undo/50-membership"
echo $$ > "$dir/pid.join"
"$program" "$@" > "$dir/join.out" 2> "$dir/join.err"; code=$?
rm -f "$dir/pid.join"
if [ $code -eq 0 ]; then
  mkdir "$dir/verdict" 2>/dev/null || exit 75
  [ -s "$dir/manifest.complete" ] && mv -f "$dir/manifest.complete" "$manifest"
  : > "$dir/done"
fi
cat "$dir/join.out"; cat "$dir/join.err" >&2
exit $code
`;

/** Writes stdin to the file `$2` in the staging folder `$1`. */
export const depositScript = `umask 077; cat > "$1/$2"`;

/**
 * Rolls back the staging folder `$1` even after a completed join. Used when the host and the inviting node disagree
 * about the membership.
 */
export const revertScript = `rm -f "$1/done"; rm -rf "$1/verdict"; exec sh "$1/rollback.sh" "$1"`;
