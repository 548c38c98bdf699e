/**
 * Turns a seed into printable, idempotent steps. Pure. The invitation is stored in the agent's folder before it is removed from the card, so a power cut in
 * between loses nothing.
 */
import { stringify } from 'yaml';
import { CONFIG_DIRECTORY } from '#agent/platform/host/paths.ts';
import { HOUR } from '#core/time/time.ts';
import type { JoinOptions } from '#mesh/node/state/views.ts';
import type { Reachability, Seed } from '#provisioner/seed/seed.ts';
import { wpaSupplicantConfig } from '#provisioner/seed/wifi.ts';

/** One small change of the machine. */
export type SeedStep =
  | { readonly kind: 'write'; readonly path: string; readonly text: string; readonly mode: number }
  | { readonly kind: 'remove'; readonly path: string }
  | { readonly kind: 'link'; readonly path: string; readonly target: string }
  /** Runs a system program; `systemctl` only on machines with systemd. */
  | { readonly kind: 'run'; readonly words: readonly [string, ...string[]] }
  /** Sets the clock forward to `to`, in milliseconds since 1970. */
  | { readonly kind: 'advance-clock'; readonly to: number }
  | { readonly kind: 'remember-wish'; readonly wish: JoinOptions }
  | { readonly kind: 'offer-setup'; readonly code: string | undefined }
  | { readonly kind: 'clear-invitation' };

const AUTHORIZED_KEYS = '/root/.ssh/authorized_keys';
/** The name that the system image gives its first Wi-Fi interface, on any bus. */
const WIRELESS = 'wlan0';
export const WPA_PATH = `/etc/wpa_supplicant/wpa_supplicant-${WIRELESS}.conf`;
const WPA_UNIT = `wpa_supplicant@${WIRELESS}.service`;

/** All steps for a valid seed. `onlyMesh` leaves out system settings, for operating systems that manage their own. */
export function planSeed(seed: Seed, onlyMesh = false): readonly SeedStep[] {
  const { name, labels, peers, time_zone: timeZone } = seed;
  const steps: SeedStep[] = onlyMesh ? [] : [...planReachability(seed)];
  if (timeZone !== undefined && !onlyMesh)
    steps.push({ kind: 'link', path: '/etc/localtime', target: `/usr/share/zoneinfo/${timeZone}` });
  const onlyInstalls = seed.install === true;
  // A stick moves on to PCs that may have no TPM.
  const settings = { name, class: seed.class, labels, peers, hardware_binding: onlyInstalls ? 'soft' : undefined };
  if (Object.values(settings).some((value) => value !== undefined))
    steps.push({
      kind: 'write',
      path: `${CONFIG_DIRECTORY}/config.yaml`,
      text: `# From the seed (robonet.yaml on the card).\n${stringify(settings)}`,
      mode: 0o644,
    });
  const wish = onlyInstalls ? null : wishOf(seed);
  steps.push(wish === null ? { kind: 'offer-setup', code: seed.setup_code } : { kind: 'remember-wish', wish });
  if (seed.invitation !== undefined && !onlyInstalls) steps.push({ kind: 'clear-invitation' });
  return steps;
}

/**
 * Returns a step that sets the clock forward to the seed file's date, if it is behind. A machine without a real-time
 * clock starts at its system's build date, which can be too far back for one peer to correct. FAT keeps local time, so
 * the file's date can be up to 14 hours ahead.
 */
export function planClock(seedWrittenAt: number, now: number): readonly SeedStep[] {
  const to = seedWrittenAt - 14 * HOUR;
  return now < to ? [{ kind: 'advance-clock', to }] : [];
}

/** The steps that apply even if the rest of the seed is invalid, so that the board can be reached and report the problem. */
export function planReachability({ name, wifi, ssh_key: keys }: Reachability): readonly SeedStep[] {
  const steps: SeedStep[] = [];
  if (name !== undefined)
    steps.push(
      { kind: 'write', path: '/etc/hostname', text: `${name}\n`, mode: 0o644 },
      { kind: 'run', words: ['hostname', name] },
    );
  if (wifi !== undefined)
    steps.push(
      { kind: 'write', path: WPA_PATH, text: wpaSupplicantConfig(wifi), mode: 0o600 },
      { kind: 'run', words: ['systemctl', 'try-restart', '--no-block', WPA_UNIT] },
      service('enable', WPA_UNIT),
    );
  if (keys === undefined) steps.push({ kind: 'remove', path: AUTHORIZED_KEYS }, service('disable', 'ssh.service'));
  else
    steps.push(
      { kind: 'write', path: AUTHORIZED_KEYS, text: `${keys.join('\n')}\n`, mode: 0o600 },
      service('enable', 'ssh.service'),
    );
  return steps;
}

/** Whether the board cannot join as told without this step. Wi-Fi counts, since the board may have no cable. */
export function isNeededToJoin(step: SeedStep): boolean {
  if (step.kind === 'write') return step.path === WPA_PATH || step.path.startsWith(CONFIG_DIRECTORY);
  if (step.kind === 'run') return step.words.includes(WPA_UNIT);
  return step.kind === 'remember-wish' || step.kind === 'offer-setup';
}

/** Returns a step as one line for `--dry-run` and the journal. File contents may be secret, and are left out. */
export function describeSeedStep(step: SeedStep): string {
  switch (step.kind) {
    case 'write':
    case 'remove':
      return `${step.kind} ${step.path}`;
    case 'link':
      return `link ${step.path} to ${step.target}`;
    case 'run':
      return `run ${step.words.join(' ')}`;
    case 'advance-clock':
      return `advance the clock to ${new Date(step.to).toISOString().slice(0, 10)}, when the card was written`;
    case 'remember-wish':
      return step.wish.mode === 'token'
        ? 'join the mesh of the invitation'
        : `ask the mesh ${step.wish.mesh ?? 'on this LAN'} for admission`;
    case 'offer-setup':
      return `offer the set-up page, ${step.code === undefined ? 'without a code' : 'with its code'}`;
    case 'clear-invitation':
      return 'erase the invitation from the card';
  }
}

/** The join options; null if the seed names no mesh. */
function wishOf({ invitation, mesh, peers = [] }: Seed): JoinOptions | null {
  if (invitation !== undefined) return { mode: 'token', token: invitation.replace(/\s+/g, ''), peers };
  return mesh === undefined ? null : { mode: 'request', mesh, expect: null, peers };
}

function service(verb: 'enable' | 'disable', unit: string): SeedStep {
  return { kind: 'run', words: ['systemctl', verb, '--now', '--no-block', unit] };
}
