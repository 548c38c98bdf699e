/**
 * `robonet.yaml`, the seed: the file on a card's first partition that configures a board. Users edit it by hand or with `provision image --personalise`, and
 * the agent reads it at boot. Its errors are announced on the LAN, so they never quote a value.
 */
import * as z from 'zod';
import { isTimeZone } from '#core/node/time-zone.ts';
import { readSettings } from '#core/node/user-files/read-settings.ts';
import { parseHostPort } from '#core/terminal/address.ts';
import { meshNameFault } from '#mesh/admission/names.ts';
import { parseToken } from '#mesh/admission/token.ts';
import { NODE_CLASSES } from '#mesh/node/state/views.ts';
import { isNodeName } from '#provisioner/discover/mdns/txt.ts';
import { wifiSchema } from './wifi.ts';

/** The name of the seed file, in the top folder of the FAT boot partition. */
export const SEED_NAME = 'robonet.yaml';
/** A boot partition with these files is Raspberry Pi OS. */
export const CLOUD_INIT_FILES = ['user-data', 'meta-data'] as const;
/** The largest seed file that is read. */
export const SEED_BYTES_MAX = 64 * 1024;

const label = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._/-]{0,62}$/);
const sshKey = z
  .string()
  .trim()
  .regex(
    /^(ssh-(ed25519|rsa)|ecdsa-sha2-nistp(256|384|521)|sk-(ssh-ed25519|ecdsa-sha2-nistp256)@openssh\.com) [A-Za-z0-9+/]{40,}={0,3}( [^\p{Cc}]*)?$/u,
  );

/** The settings of a seed file. Every field is optional. */
export const seedSchema = z.strictObject({
  mesh: z
    .string()
    .refine((name) => meshNameFault(name) === undefined || /^([0-9a-f]{16}|[0-9a-f]{64})$/.test(name))
    .optional()
    .describe('the name of the mesh to join, exactly as `robonet status` shows it'),
  invitation: z
    .string()
    .refine((text) => parseToken(text).kind === 'token')
    .optional()
    .describe('an invitation, whole, as `robonet invite` prints it (rnj1.…)'),
  setup_code: z
    .string()
    .refine((code) => code.replace(/[\s-]/g, '').length >= 8 && code.length <= 64)
    .optional()
    .describe('a code of 8 to 64 characters for the set-up page; spaces and dashes do not count'),
  install: z
    .boolean()
    .optional()
    .describe('true or false: whether this USB stick installs PCs, instead of joining itself'),
  name: z
    .string()
    .refine(isNodeName)
    .optional()
    .describe('a name for the board: letters, digits, - and _, at most 63')
    .meta({ aliases: ['hostname'] }),
  wifi: wifiSchema.optional().describe('`country:`, `network:` and `password:` on indented lines below it'),
  ssh_key: z
    .union([sshKey.transform((key) => [key]), z.array(sshKey).max(16)])
    .optional()
    .describe('a public key as in ~/.ssh/id_ed25519.pub, or a list of such')
    .meta({ aliases: ['ssh_keys'] }),
  time_zone: z
    .string()
    .refine(isTimeZone)
    .overwrite(withZoneCase)
    .optional()
    .describe('a time zone such as Europe/Berlin'),
  class: z.enum(NODE_CLASSES).optional().describe('server, edge (a robot, kiosk or sensor box) or laptop'),
  labels: z.record(label, label).optional().describe('labels: KEY: VALUE pairs of letters, digits and . _ / -'),
  peers: z
    .array(z.string().refine((text) => parseHostPort(text).kind === 'value'))
    .max(64)
    .optional()
    .describe('addresses of members, for networks without multicast: a list of HOST or HOST:PORT'),
});

/** A valid seed. */
export type Seed = z.infer<typeof seedSchema>;

/** The settings that make a machine reachable. They apply even if the rest is invalid, so that the board can report the error. */
export type Reachability = Pick<Seed, 'name' | 'wifi' | 'ssh_key'>;

export type SeedReading =
  | { readonly kind: 'seed'; readonly seed: Seed; readonly warnings?: readonly string[] }
  /** An invalid seed file. `line` and `text` describe the first problem, without quoting any value from the file. */
  | { readonly kind: 'bad'; readonly line: number; readonly text: string; readonly reachable: Reachability };

export function readSeed(text: string): SeedReading {
  const reading = readSettings(text, seedSchema, { redact: true, prepare: withoutBlanks });
  if (reading.kind === 'settings') {
    const { settings: seed } = reading;
    const warnings = reading.warnings.map((warning) => `line ${warning.line}: ${warning.text}`);
    if (seed.wifi !== undefined && seed.wifi.password === undefined)
      warnings.push(
        `line ${reading.locate(['wifi', 'password']).line}: wifi has no password, so the board looks for an open network`,
      );
    return { kind: 'seed', seed, ...(warnings.length > 0 ? { warnings } : {}) };
  }
  const [first = { line: 1, text: 'not readable' }] = [...reading.problems].sort((a, b) => a.line - b.line);
  const more = reading.problems.length > 1 ? ` (and ${String(reading.problems.length - 1)} more)` : '';
  return { kind: 'bad', line: first.line, text: `${first.text}${more}`, reachable: reachableOf(reading.plain) };
}

/**
 * Formats a problem as "seed error, line 7: …", the wording shown on the machine's screen, in scans and in the mesh.
 */
export function seedComplaint({ line, text }: { readonly line: number; readonly text: string }): string {
  return `seed error, line ${String(line)}: ${text}`;
}

function reachableOf(plain: unknown): Reachability {
  if (typeof plain !== 'object' || plain === null) return {};
  const { name, wifi, ssh_key } = seedSchema.shape;
  const sound = <Value>(schema: z.ZodType<Value>, key: string): Value | undefined =>
    schema.safeParse(Reflect.get(plain, key)).data;
  // A password at the wrong indentation must not leave an open network behind.
  const hasStrayPassword = Object.keys(plain).some((key) => /^(pas|psk)/i.test(key));
  return {
    name: sound(name, 'name'),
    wifi: hasStrayPassword ? undefined : sound(wifi, 'wifi'),
    ssh_key: sound(ssh_key, 'ssh_key'),
  };
}

/**
 * Corrects the letter case of a time zone, because zone files are case-sensitive. Intl also replaces some names by
 * older ones, which a machine may lack, so only its letter case is taken.
 */
function withZoneCase(name: string): string {
  if (!isTimeZone(name)) return name;
  const { timeZone } = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions();
  return timeZone.toLowerCase() === name.toLowerCase()
    ? timeZone
    : name.replace(/(^|[/_])[a-z]/g, (start) => start.toUpperCase());
}

/** Removes empty strings, and blocks with only empty values, so that they count as omitted settings. */
function withoutBlanks(value: unknown): unknown {
  if (value === '') return undefined;
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  const entries = Object.entries(value)
    .map(([key, entry]) => [key, withoutBlanks(entry)] as const)
    .filter(([, entry]) => entry !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
