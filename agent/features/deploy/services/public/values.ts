/** The values of an app: its variables, its arguments, the texts of its files and its shares' options. Pure. */
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import type { Redactor } from '#agent/platform/config/redactor.ts';
import type { ContainerMount, ContainerSpec, ContainerValue } from '#agent/platform/workloads/container-spec.ts';
import { bundlesOf } from './containers.ts';
import type { ScheduleSpec, ServiceSpec } from './spec.ts';

/** `place` identifies a value within its definition, such as `web environment TZ`. */
type Replace = (value: string, place: string) => string;

export function mapRecord<From, To>(
  record: Readonly<Record<string, From>>,
  change: (value: From, key: string) => To,
): Record<string, To> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value, key)]));
}

/** Returns the definition with each literal value replaced. References to secrets stay. */
export function withValues(spec: ServiceSpec, replace: Replace): ServiceSpec {
  const { env, nodeEnv, schedules, containers } = spec;
  const ofValue = (value: ContainerValue, place: string): ContainerValue =>
    typeof value === 'string' ? replace(value, place) : value;
  const ofWords = (words: readonly ContainerValue[], place: string): ContainerValue[] =>
    words.map((word, index) => ofValue(word, `${place} ${String(index)}`));
  const ofVariables = (all: Readonly<Record<string, ContainerValue>>, place: string): Record<string, ContainerValue> =>
    mapRecord(all, (value, name) => ofValue(value, `${place} ${name}`));
  const ofMount = (mount: ContainerMount, place: string): ContainerMount => {
    if (mount.type === 'share') return { ...mount, options: ofValue(mount.options, place) };
    return mount.type === 'text' ? { ...mount, content: ofValue(mount.content, place) } : mount;
  };
  const ofContainer = (container: ContainerSpec, name: string): ContainerSpec => {
    const { entrypoint, command, environment, healthCheck, mounts } = container;
    return {
      ...container,
      ...(entrypoint && { entrypoint: ofWords(entrypoint, `${name} entrypoint`) }),
      ...(command && { command: ofWords(command, `${name} command`) }),
      ...(environment && { environment: ofVariables(environment, `${name} environment`) }),
      ...(healthCheck?.command && {
        healthCheck: { ...healthCheck, command: ofWords(healthCheck.command, `${name} check`) },
      }),
      ...(mounts && { mounts: mounts.map((mount) => ofMount(mount, `${name} mount ${mount.target}`)) }),
    };
  };
  const ofSchedule = (schedule: ScheduleSpec, name: string): ScheduleSpec => {
    const words = ofWords([schedule.command].flat(), `/schedules ${name}`);
    return { ...schedule, command: Array.isArray(schedule.command) ? words : (words[0] ?? '') };
  };
  return {
    ...spec,
    env: mapRecord(env, (value, name) => replace(value, `/env ${name}`)),
    ...(nodeEnv && { nodeEnv: mapRecord(nodeEnv, (variables, node) => ofVariables(variables, `/nodeEnv ${node}`)) }),
    ...(schedules && { schedules: mapRecord(schedules, ofSchedule) }),
    ...(containers && { containers: mapRecord(containers, ofContainer) }),
  };
}

/** Returns the literal values of a definition by their places. */
export function valuesOf(spec: ServiceSpec): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  withValues(spec, (value, place) => {
    values.set(place, value);
    return value;
  });
  return values;
}

/** Returns the digests of the writable files and folders of the project, each with the volume that gets them. */
export function filesInVolumes({ containers = {} }: ServiceSpec): readonly { volume: string; digest: string }[] {
  return Object.values(containers)
    .flatMap(({ mounts = [] }) => mounts.filter((mount) => mount.type === 'volume'))
    .flatMap(({ source: volume, files, ownerFiles }) =>
      [files, ownerFiles].filter((digest) => digest !== undefined).map((digest) => ({ volume, digest })),
    );
}

const fileDigestsOf = (spec: ServiceSpec): readonly string[] =>
  [...new Set([...bundlesOf(spec), ...filesInVolumes(spec).map(({ digest }) => digest)])].sort();

/** Whether the definition is that of an app, and has a literal value or a file. */
export const hasValues = (spec: ServiceSpec): boolean =>
  spec.containers !== undefined && valuesOf(spec).size + fileDigestsOf(spec).length > 0;

export function haveSameValues(a: ServiceSpec, b: ServiceSpec): boolean {
  const contentOf = (spec: ServiceSpec): string =>
    canonicalJson([Object.fromEntries(valuesOf(spec)), spec.sealed?.values ?? '', fileDigestsOf(spec)]);
  return contentOf(a) === contentOf(b);
}

/** The shortest value that is masked. A shorter one, such as `1` or `on`, is a part of too many other words. */
const MASKED_CHARACTERS_MIN = 4;

/**
 * Returns the strings in which a value may show in an app's output: each of its lines, and what follows the first `=`
 * or `:` in a line, without quotes.
 */
export function partsOf(value: string): readonly string[] {
  return value
    .split('\n')
    .map((line) => line.trim())
    .flatMap((line) => [line, /[=:]\s*["']?(.*?)["']?[,;]?$/.exec(line)?.[1] ?? ''])
    .filter(({ length }) => length >= MASKED_CHARACTERS_MIN);
}

/**
 * Returns the parts, followed by the fields of their words. An app may print one field of a word such as `kim;secret`
 * or `mqtt://kim:secret@nas`, and nothing tells which of them is the password.
 */
export function withFields(parts: readonly string[]): readonly string[] {
  const fields = parts
    .flatMap((part) => part.split(/\s+/))
    .map((word) => word.split(/[;,:=|%@&"']/).filter((field) => field !== ''))
    .flatMap((ofWord) => (ofWord.length > 1 ? ofWord : []));
  return [...new Set([...parts, ...fields.filter(({ length }) => length >= MASKED_CHARACTERS_MIN)])];
}

/** Returns the parts of a definition's values, also as they read once the redactor has masked a secret in them. */
export function partsOfValues(spec: ServiceSpec, redactor: Pick<Redactor, 'mask'>): readonly string[] {
  return withFields([...valuesOf(spec).values()].flatMap(partsOf)).flatMap((part) => [part, redactor.mask(part)]);
}

/** Returns a function that replaces each of these strings with `***`, the longest first. */
export function maskOf(parts: readonly string[]): (text: string) => string {
  if (parts.length === 0) return (text) => text;
  const longestFirst = [...new Set(parts)].sort((a, b) => b.length - a.length);
  const pattern = new RegExp(longestFirst.map((part) => RegExp.escape(part)).join('|'), 'g');
  return (text) => text.replace(pattern, '***');
}
