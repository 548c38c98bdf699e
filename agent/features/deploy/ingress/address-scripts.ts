/** The commands that run as root: for floating addresses, and to name the program on a port. */
import { randomBytes } from 'node:crypto';
import { uptime } from 'node:os';
import { text } from 'node:stream/consumers';
import type { Platform } from '#agent/platform/feature.ts';
import type { Spawned } from '#agent/platform/sandbox/execution.ts';
import { DAY, SECOND } from '#core/time/time.ts';

/** The script for duplicate address detection as in RFC 5227. $1 is the address and $2 the interface. */
const CHECK = `arping -V 2>&1 | grep -q iputils || { echo "arping is missing; run: sudo apt install iputils-arping" >&2; exit 1; }
reply=$(arping -D -c 1 -w 1 -I "$2" "$1") || {
  device=$(echo "$reply" | grep -o '\\[[0-9A-Fa-f:]*\\]' | tr -d '[]' | head -n 1)
  [ -n "$device" ] || exit 1
  echo "$1 is taken by the device $device" >&2; exit 3
}`;
const TAKEN = 3;

/** Returns the milliseconds since boot, from the clock that the script `HOLD` reads too. */
export const sinceBootMs = (): number => uptime() * 1_000;

/**
 * The script that keeps a floating address on an interface. Each line of input is the expiry, in hundredths of a second
 * since boot, so a line that is read late extends nothing. The address is marked deprecated, or avahi would announce it
 * under the node's own host name. The line `keep` ends the script and leaves the address until it expires.
 */
const HOLD = `${CHECK}
trap 'ip address del "$1/32" dev "$2" 2>/dev/null' EXIT
trap 'exit 0' TERM
rounds=0
while read -r expiry; do
  [ "$expiry" != keep ] || { trap - EXIT; exit 0; }
  read -r now _ </proc/uptime
  left=$(( (expiry - \${now%.*}\${now#*.}) / 100 ))
  [ "$left" -ge 1 ] || continue
  ip address replace "$1/32" dev "$2" valid_lft "$left" preferred_lft 0 || exit 1
  [ "$rounds" -ge 3 ] || { rounds=$((rounds + 1)); echo held; arping -q -U -c 1 -I "$2" "$1" </dev/null >/dev/null 2>&1 & }
done`;

async function asRoot(
  { workloads }: Platform,
  name: string,
  command: readonly string[],
  timeoutMs: number,
  { runsWhileAgentStops = false } = {},
): Promise<Spawned> {
  const id = randomBytes(16).toString('hex');
  return (await workloads.launcher())({
    kind: 'action',
    name,
    id,
    command,
    environment: {},
    timeoutMs,
    memoryBytes: null,
    grant: { user: 'root' },
    hasInput: true,
    runsWhileAgentStops,
  });
}

export function holdAddress(platform: Platform, address: string, device: string): Promise<Spawned> {
  const command = ['/bin/sh', '-c', HOLD, 'sh', address, device];
  return asRoot(platform, `floating address ${address}`, command, 3_650 * DAY, { runsWhileAgentStops: true });
}

export async function removeAddress(platform: Platform, address: string, device: string): Promise<void> {
  const command = ['ip', 'address', 'del', `${address}/32`, 'dev', device];
  const ip = await asRoot(platform, `removal of ${address}`, command, 10 * SECOND);
  const [code, why] = await Promise.all([ip.exited, text(ip.stderr), text(ip.stdout)]);
  if (code !== 0) throw new Error(why.trim() || `ip ${ip.describeExit()}`);
}

/**
 * Returns a message that names the machine which has the address, or null if it is free. Rejects if that cannot be
 * checked.
 */
export async function checkAddress(platform: Platform, address: string, device: string): Promise<string | null> {
  const check = await asRoot(
    platform,
    `check of ${address}`,
    ['/bin/sh', '-c', CHECK, 'sh', address, device],
    10 * SECOND,
  );
  const [code, why] = await Promise.all([check.exited, text(check.stderr), text(check.stdout)]);
  if (code !== 0 && code !== TAKEN) throw new Error(why.trim() || `arping ${check.describeExit()}`);
  return code === 0 ? null : why.trim();
}

export async function programOn(platform: Platform, port: number, protocol: string): Promise<string | undefined> {
  const ss = await asRoot(
    platform,
    `check of port ${String(port)}`,
    ['ss', '-Hlnp', `--${protocol}`, `sport = :${String(port)}`],
    10 * SECOND,
  );
  const [listing] = await Promise.all([text(ss.stdout), text(ss.stderr), ss.exited]);
  return /users:\(\("([^"]+)"/.exec(listing)?.[1];
}
