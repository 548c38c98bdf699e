/**
 * The options of a service that each set one field of its definition. The flag, `--unset`, and the keys of apply files
 * and of x-robonet all derive from this table. Command declarations load it, so it imports no schema.
 */
import { parseDuration } from '#core/terminal/duration.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { parseBytes } from '#core/terminal/size.ts';
import type { ServiceSpec } from './spec.ts';

interface ValueKind {
  /** Parses the option's value to a number. Absent for the kinds that stay text. */
  readonly parse?: (text: string) => Parsed<number>;
}

const parseWhole = (text: string): Parsed<number> =>
  /^\d{1,9}$/.test(text) ? parsed(Number(text)) : problem(`'${text}' is not a whole number`);

type KindName = 'number' | 'duration' | 'size' | 'text' | 'path' | 'command';

export const VALUE_KINDS: Readonly<Record<KindName, ValueKind>> = {
  number: { parse: parseWhole },
  duration: { parse: parseDuration },
  size: { parse: parseBytes },
  text: {},
  path: {},
  command: {},
};

export interface ServiceField {
  readonly field: keyof ServiceSpec;
  /** The flag without its dashes. */
  readonly name: string;
  readonly kind: KindName;
  readonly help: string;
  /** The valid values, as the words that follow "expected" in an error about a file. */
  readonly expected: string;
  /** True if `x-robonet` accepts this field too, because Compose has no key for it. */
  readonly isForApps?: true;
}

export const SERVICE_FIELDS: readonly ServiceField[] = [
  {
    field: 'replicas',
    name: 'replicas',
    kind: 'number',
    help: 'how many nodes run it (a new service: 1)',
    expected: 'a whole number',
    isForApps: true,
  },
  {
    field: 'health',
    name: 'health',
    kind: 'path',
    help: 'check that this HTTP path on --port returns 2xx or 3xx',
    expected: 'an HTTP path such as /healthz',
  },
  {
    field: 'healthCommand',
    name: 'health-cmd',
    kind: 'command',
    help: "check that this shell command exits with 0, as the service's user",
    expected: 'a shell command, or a list of the program and its arguments',
  },
  {
    field: 'startPeriodMs',
    name: 'start-period',
    kind: 'duration',
    help: 'time to pass the first health check (a new service: 2m)',
    expected: 'a duration from 1s to 24h',
    isForApps: true,
  },
  {
    field: 'onUnhealthy',
    name: 'on-unhealthy',
    kind: 'text',
    help: '`report` or `restart` a replica that fails its checks (default: report for the check of an image)',
    expected: 'report or restart',
    isForApps: true,
  },
  {
    field: 'stopTimeoutMs',
    name: 'stop-timeout',
    kind: 'duration',
    help: 'time between SIGTERM and SIGKILL (a new service: 10s)',
    expected: 'a duration from 1s to 10m',
  },
  {
    field: 'memoryBytes',
    name: 'memory',
    kind: 'size',
    help: "memory limit (default: half of the node's memory for a program, none for a container)",
    expected: 'a size of at least 4M, such as 256M',
  },
  {
    field: 'mode',
    name: 'mode',
    kind: 'text',
    help: '`global` runs it on every node that matches --on and --needs, also on later ones',
    expected: 'global or replicated',
  },
  {
    field: 'failover',
    name: 'failover',
    kind: 'text',
    help: '`always` fails over even if its last saved changes are lost; `manual` only on command',
    expected: 'automatic, always or manual',
    isForApps: true,
  },
  {
    field: 'canary',
    name: 'canary',
    kind: 'text',
    help: 'update these nodes or labels first, such as attic-pi,ring=test',
    expected: 'nodes or labels, with commas between them',
    isForApps: true,
  },
  {
    field: 'updateParallelism',
    name: 'update-parallelism',
    kind: 'number',
    help: 'nodes that are updated at once; 0 for all',
    expected: 'a whole number',
  },
  {
    field: 'updateMonitorMs',
    name: 'update-monitor',
    kind: 'duration',
    help: 'how long an updated replica must stay healthy before the update goes on',
    expected: 'a duration of at most 24h',
  },
];

export const fileKeyOf = ({ name }: ServiceField): string => name.replaceAll('-', '_');

export const shellWords = (given: string | readonly string[]): readonly string[] =>
  typeof given === 'string' ? ['sh', '-c', given] : given;

/** Returns the definition's fields for which `read` has a value. The definition's schema validates them later. */
export function readFields(read: (field: ServiceField) => unknown): Partial<ServiceSpec> {
  const entries = SERVICE_FIELDS.map((each) => [each.field, read(each)] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}
