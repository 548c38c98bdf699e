/** The names and values of a definition's fields, as a person reads them. Pure. */
import type { ContainerMount, ContainerSpec, ContainerValue } from '#agent/platform/workloads/container-spec.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { secretTitle } from '#mesh/approvals/secret-titles.ts';
import { PRIVATE_VALUES } from './containers.ts';
import type { ServiceSpec } from './spec.ts';
import { volumePathOf, volumeTitle } from './volume-names.ts';

type Port = NonNullable<ContainerSpec['ports']>[number];

/** The keys of the private values of which the stored Compose file has a part. */
export type PartlyPrivate = ReadonlySet<string> | undefined;

/** The nouns for the fields whose own name is not one. Each follows the word "the". */
const NOUNS: Readonly<Record<string, string>> = {
  addCapabilities: 'added capabilities',
  cpuSet: 'CPU cores',
  cpuShares: 'CPU shares',
  cpus: 'CPU limit',
  dependsOn: 'dependencies',
  discardsOutput: 'discarding of output',
  dns: 'DNS servers',
  dnsSearch: 'DNS search domains',
  dropCapabilities: 'dropped capabilities',
  env: 'variable',
  environment: 'variable',
  forwarded_for: 'X-Forwarded-For header',
  hasGrantedUlimits: 'permission for higher ulimits',
  health: 'health check path',
  http: 'web port',
  init: 'init process',
  memoryBytes: 'memory limit',
  memoryWithSwapBytes: 'limit of memory and swap',
  mounts: 'mount',
  needs: 'requirements',
  noNewPrivileges: 'option no-new-privileges',
  nodeEnv: 'variables by node',
  on: 'choice of nodes',
  privileged: 'privileged mode',
  schedules: 'scheduled command',
  processesMax: 'process limit',
  publish: 'published name',
  readOnly: 'read-only mode',
  replicas: 'number of replicas',
  restart: 'restart policy',
  restartWith: 'dependencies that restart it',
  restartsMax: 'restart limit',
  shmBytes: 'shared memory',
  stdinOpen: 'open standard input',
  stopped: 'stopped containers',
  tty: 'terminal',
  unconfined: 'disabled security profiles',
  updateMaxFailureRatio: 'tolerated share of failed updates',
  updateMonitorMs: 'monitoring time of an update',
  workdir: 'working directory',
  write: 'writable folders',
};

/** The fields whose keys the owner has chosen, so that they are shown unchanged. */
const OWN_KEYS = ['dependsOn', 'extraHosts', 'nodeEnv', 'sysctls'];
const COMMANDS = ['command', 'entrypoint', 'healthCommand'];
/** Matches a value that cannot be mistaken for several values without quotes. */
const PLAIN_WORD = /^[\w./:@=*-]+$/;

export const shortDigest = (digest: string): string => digest.slice('sha256:'.length, 'sha256:'.length + 12);

export function nounOf(field: string): string {
  return NOUNS[field] ?? field.replace(/(?:Ms|Bytes)$/, '').replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}

export function valueText(value: ContainerValue, partly?: PartlyPrivate): string {
  if (typeof value === 'string') return JSON.stringify(value);
  return partly?.has(value.key ?? '') === true ? '(partly private)' : '(private)';
}

/** Formats the value of any field. A number gets the unit that the field's name ends with. */
export function fieldText(field: string, value: unknown, partly?: PartlyPrivate): string {
  if (typeof value === 'boolean') return value ? 'on' : 'off';
  if (value === -1) return 'unlimited';
  if (typeof value === 'number' && field.endsWith('Ms')) return formatLimit(value);
  if (typeof value === 'number') return field.endsWith('Bytes') ? formatBytes(value) : String(value);
  if (typeof value === 'string') return PLAIN_WORD.test(value) ? value : JSON.stringify(value);
  if (!Array.isArray(value)) return objectText(field, value ?? {}, partly);
  if (COMMANDS.includes(field)) return value.map((word: ContainerValue) => valueText(word, partly)).join(' ') || 'none';
  return value.map((item: unknown) => nestedText(field, item, partly)).join(', ') || 'none';
}

function objectText(field: string, value: object, partly: PartlyPrivate): string {
  const entries = Object.entries(value).filter(([, inner]) => inner !== undefined);
  const parts = entries.map(([key, inner]) =>
    OWN_KEYS.includes(field)
      ? `${key}: ${nestedText(field, inner, partly)}`
      : `${nounOf(key)} ${nestedText(key, inner, partly)}`,
  );
  return parts.join('; ') || 'none';
}

function nestedText(field: string, value: unknown, partly: PartlyPrivate): string {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return fieldText(field, value, partly);
  const isPrivate = field === 'nodeEnv' && 'secret' in value && 'key' in value;
  return isPrivate ? '(private)' : `(${objectText(field, value, partly)})`;
}

export function publishText({ name, ...rest }: NonNullable<ServiceSpec['publish']>): string {
  const host = name === undefined ? "the app's own name with .local" : `${name}.local`;
  return Object.values(rest).some((value) => value !== undefined) ? `${host}; ${fieldText('publish', rest)}` : host;
}

export function volumesText(volumes: NonNullable<ServiceSpec['volumes']>): string {
  const texts = Object.entries(volumes).map(([name, { copies, windowMs }]) => {
    const options = [
      ...(copies === undefined ? [] : [counted(copies, 'copy', 'copies')]),
      ...(windowMs === undefined ? [] : [`copied within ${formatLimit(windowMs)}`]),
    ];
    return (volumePathOf(name) ?? name) + (options.length === 0 ? '' : ` (${options.join(', ')})`);
  });
  return texts.join(', ');
}

export function secretsText(secrets: ServiceSpec['secrets']): string {
  const uses = Object.entries(secrets).map(([variable, name]) =>
    variable === PRIVATE_VALUES ? secretTitle(name) : `${secretTitle(name)} as ${variable}`,
  );
  return uses.join(', ');
}

export function portText({ address, host, container, count = 1, protocol }: Port): string {
  const range = (first: number): string =>
    count === 1 ? String(first) : `${String(first)}-${String(first + count - 1)}`;
  return `${address === undefined ? '' : `${address}:`}${host === undefined ? 'any' : range(host)}:${range(container)}${protocol === 'udp' ? '/udp' : ''}`;
}

export function mountText(mount: ContainerMount, partly: PartlyPrivate, hasDigests: boolean): string {
  const withDigest = (words: string, digest: string): string =>
    hasDigests ? `${words} (${shortDigest(digest)})` : words;
  if (mount.type === 'tmpfs')
    return mount.sizeBytes === undefined ? 'tmpfs' : `tmpfs of ${formatBytes(mount.sizeBytes)}`;
  if (mount.type === 'text') return `file with ${valueText(mount.content, partly)}`;
  if (mount.type === 'share') {
    const access = mount.readOnly === true ? ', read-only' : '';
    return `${mount.fileSystem} share ${mount.server}:${mount.source} with ${valueText(mount.options, partly)}${access}`;
  }
  let source = `host path ${mount.source}`;
  if (mount.type === 'files') source = withDigest('copied files', mount.source);
  if (mount.type === 'volume') source = volumeTitle(mount.source);
  const details = [
    mount.type === 'volume' &&
      mount.subpath !== undefined &&
      `${mount.isFile === true ? 'file' : 'folder'} ${mount.subpath}`,
    mount.type === 'volume' && mount.files !== undefined && withDigest('your file', mount.files),
    mount.type === 'volume' &&
      mount.ownerFiles !== undefined &&
      (hasDigests ? `your files (${mount.ownerFiles})` : 'your files'),
    mount.type === 'host' && mount.propagation,
    mount.readOnly === true && 'read-only',
  ];
  return [source, ...details].filter(Boolean).join(', ');
}
