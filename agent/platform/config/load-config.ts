/**
 * Where settings come from: built-in defaults, then the file, then the command line. The file is optional at its usual
 * place and required where it was asked for.
 */
import { existsSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import type { Settings } from '#agent/platform/config/settings.ts';
import { MESH_PORT } from '#mesh/driver/mesh-node-options.ts';
import { QUEUE_LIMITS } from '#mesh/queue/limits.ts';

/** The default path of the configuration file. */
export const CONFIG_PATH = '/etc/robonet/config.yaml';
const CONFIG_BYTES_MAX = 64 * 1024;

/** Settings with a name filled in. */
export interface EffectiveSettings extends Settings {
  readonly name: string;
  /** The file read, or null where there was none. */
  readonly source: string | null;
  /** The keys that the file or a flag sets, even if to the default. */
  readonly explicit?: readonly string[];
}

/** What the command line may override. */
export interface Overrides {
  readonly port?: number | undefined;
  readonly facts?: string | undefined;
  readonly name?: string | undefined;
  readonly log_level?: Settings['log_level'] | undefined;
}

/** Read the file at `path` (required) or at the usual place (optional) and apply the overrides. */
export async function loadConfig(path: string | undefined, overrides: Overrides): Promise<EffectiveSettings> {
  const text = readText(path ?? CONFIG_PATH, path !== undefined);
  const explicit = Object.entries(overrides).flatMap(([key, value]) => (value === undefined ? [] : [key]));
  const settings = text === undefined ? defaults() : await parse(text, path ?? CONFIG_PATH, explicit);
  const facts = overrides.facts ?? settings.facts;
  // A missing folder of simulated facts would describe a machine with no board, memory or disk.
  if (facts !== undefined && !(existsSync(facts) && statSync(facts).isDirectory()))
    throw new Fault(ERROR_CODE.configurationUnreadable, `${facts} is not a folder of simulated hardware facts`, {
      next: inTerminal('Name an existing folder with --facts (or `facts:`), or leave it out to read this machine.'),
    });
  return {
    ...settings,
    ...(explicit.length === 0 ? {} : { explicit }),
    log_level: overrides.log_level ?? settings.log_level,
    port: overrides.port ?? settings.port,
    name: overrides.name ?? settings.name ?? nodeNameOf(hostname()),
    ...(facts === undefined ? {} : { facts }),
    source: text === undefined ? null : (path ?? CONFIG_PATH),
  };
}

// The parser and the schema are loaded only where there is something to read: both are large.
async function parse(text: string, path: string, explicit: string[]): Promise<Settings> {
  const { parseConfig } = await import('#agent/platform/config/read-config.ts');
  return parseConfig(text, path, explicit);
}

export function defaults(): Settings {
  return {
    class: 'auto',
    port: MESH_PORT,
    interfaces: [],
    discovery: true,
    peers: [],
    public_addresses: [],
    labels: {},
    folders: {},
    skills: {},
    tasks: true,
    tasks_per_user: QUEUE_LIMITS.runningPerOwnerMax,
    hardware_binding: 'auto',
    log_level: 'info',
    clock_rate: 1,
  };
}

function readText(path: string, required: boolean): string | undefined {
  const read = readTextFile(path, CONFIG_BYTES_MAX);
  if (read.kind === 'text') return read.text;
  if (!required && read.missing) return undefined;
  throw new Fault(ERROR_CODE.configurationUnreadable, `${path}: ${read.why}`);
}

/** A valid node name made from a host name: the first label, other characters replaced. */
export function nodeNameOf(hostName: string): string {
  const name = (hostName.split('.')[0] ?? '')
    .replace(/[^A-Za-z0-9_-]/g, '-')
    .replace(/^[-_]+|[-_]+$/g, '')
    .slice(0, 63);
  return name === '' ? 'node' : name;
}
