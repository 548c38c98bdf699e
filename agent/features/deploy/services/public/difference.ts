/** The difference between two definitions, as data and as text. Pure. */
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import type { FieldDiff } from './deployment.ts';
import {
  fieldText,
  mountText,
  nounOf,
  type PartlyPrivate,
  portText,
  publishText,
  secretsText,
  shortDigest,
  valueText,
  volumesText,
} from './field-texts.ts';
import { type HiddenValues, withHiddenValues } from './hidden-values.ts';
import { type ScheduleSpec, serviceSpec, type ServiceSpec } from './spec.ts';
import { describeCron } from '#core/terminal/cron.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';

interface Fact extends Pick<FieldDiff, 'field' | 'key'> {
  readonly text: string;
  /** Compared in place of `text`, which may be rounded or leave out a generated name. */
  readonly exact?: string;
  /** `text` without digests, for a sentence on the page. Absent if it has none. */
  readonly brief?: string | undefined;
}

/** Returns a value as JSON, or the empty string if it is absent or empty. */
const exactOf = (value: unknown): string => canonicalJson(value ?? '').replace(/^(?:""|\[\]|\{\})$/, '');

/** Returns the fields that differ. Their texts show no password, so a changed one has the same text on both sides. */
export function fieldDiffs(
  before: Partial<ServiceSpec> | undefined,
  after: Partial<ServiceSpec>,
  partly?: PartlyPrivate,
  hidden: HiddenValues = 'passwords',
): FieldDiff[] {
  const idOf = ({ container, field, key }: FieldDiff): string => JSON.stringify([container, field, key]);
  const textsOf = (spec: Partial<ServiceSpec> = {}): ReadonlyMap<string, FieldDiff> =>
    new Map(exactDiffs(undefined, withHiddenValues(spec, hidden), partly).map((diff) => [idOf(diff), diff]));
  const old = textsOf(before);
  const wanted = textsOf(after);
  return exactDiffs(before, after).map((diff) => ({
    ...diff,
    before: old.get(idOf(diff))?.after ?? null,
    after: wanted.get(idOf(diff))?.after ?? null,
    briefBefore: old.get(idOf(diff))?.briefAfter,
    briefAfter: wanted.get(idOf(diff))?.briefAfter,
  }));
}

function exactDiffs(
  before: Partial<ServiceSpec> | undefined,
  after: Partial<ServiceSpec>,
  partly?: PartlyPrivate,
): FieldDiff[] {
  const old = new Map(Object.entries(before?.containers ?? {}));
  const wanted = new Map(Object.entries(after.containers ?? {}));
  const ofContainers = [...new Set([...old.keys(), ...wanted.keys()])].flatMap((container) =>
    compare(containerFacts(old.get(container)), containerFacts(wanted.get(container), partly)).map((diff) => ({
      container,
      ...diff,
    })),
  );
  const order = Object.keys(serviceSpec.shape);
  const ofService = compare(serviceFacts(before ?? {}), serviceFacts(after)).sort(
    (a, b) => order.indexOf(a.field) - order.indexOf(b.field) || ((a.key ?? '') < (b.key ?? '') ? -1 : 1),
  );
  return [...ofContainers, ...ofService];
}

function compare(before: readonly Fact[], after: readonly Fact[]): FieldDiff[] {
  const index = (facts: readonly Fact[]): Map<string, Fact> =>
    new Map(facts.map((fact) => [`${fact.field} ${fact.key ?? ''}`, fact]));
  const old = index(before);
  const wanted = index(after);
  const comparedOf = (fact: Fact | undefined): string | undefined => fact?.exact ?? fact?.text;
  return [...new Map([...wanted, ...old])]
    .filter(([id]) => comparedOf(old.get(id)) !== comparedOf(wanted.get(id)))
    .map(([id, { field, key }]) => ({
      field,
      key,
      before: old.get(id)?.text ?? null,
      after: wanted.get(id)?.text ?? null,
      briefAfter: wanted.get(id)?.brief,
    }));
}

function serviceFacts({
  containers: _containers,
  sealed: _sealed,
  env = {},
  publish,
  schedules = {},
  ...rest
}: Partial<ServiceSpec>): Fact[] {
  const ownTexts: Readonly<Record<string, string>> = {
    secrets: secretsText(rest.secrets ?? {}),
    volumes: volumesText(rest.volumes ?? {}),
  };
  return [
    ...Object.entries(rest)
      .filter(([, value]) => exactOf(value) !== '')
      .map(([field, value]) => ({ field, text: ownTexts[field] ?? fieldText(field, value), exact: exactOf(value) })),
    // An empty `publish` stands for the defaults, so it differs from none.
    ...(publish === undefined ? [] : [{ field: 'publish', text: publishText(publish), exact: canonicalJson(publish) }]),
    ...Object.entries(env).map(([key, value]) => ({ field: 'env', key, text: valueText(value) })),
    ...Object.entries(schedules).map(([key, each]) => ({
      field: 'schedules',
      key,
      text: scheduleText(each),
      exact: exactOf(each),
    })),
  ];
}

function scheduleText({ cron, timezone, container, user, command, skipsMissed }: ScheduleSpec): string {
  const words = [command].flat().map((word) => valueText(word));
  const details = [describeCron(cron), timezone && `(${timezone})`, `in ${container}`, user && `as ${user}`];
  return `${words.join(' ')} ${details.filter(Boolean).join(' ')}${skipsMissed === true ? ', never late' : ''}`;
}

function containerFacts(container: ContainerSpec | undefined, partly?: PartlyPrivate): Fact[] {
  if (container === undefined) return [];
  const { image, pin, environment = {}, mounts = [], ports = [], command, entrypoint, ...rest } = container;
  return [
    pin === undefined
      ? { field: 'image', text: image }
      : { field: 'image', text: `${image} (${shortDigest(pin.digest)})`, brief: image },
    ...Object.entries({ entrypoint, command }).flatMap(([field, words]) =>
      words === undefined ? [] : { field, text: fieldText(field, words, partly) },
    ),
    ...(ports.length === 0 ? [] : [{ field: 'ports', text: ports.map(portText).join(', ') }]),
    ...Object.entries(environment).map(([key, value]) => ({
      field: 'environment',
      key,
      text: valueText(value, partly),
    })),
    ...mounts.map((mount) => {
      const text = mountText(mount, partly, true);
      const brief = mountText(mount, partly, false);
      return { field: 'mounts', key: mount.target, text, brief: brief === text ? undefined : brief };
    }),
    ...Object.entries(rest).flatMap(([field, value]) =>
      value === undefined ? [] : { field, text: fieldText(field, value, partly), exact: canonicalJson(value) },
    ),
  ];
}

export function labelOf({ field, key }: FieldDiff): string {
  return key === undefined ? nounOf(field) : `${nounOf(field)} ${key}`;
}

/** Formats one changed field, such as "number of replicas: 1 -> 3". */
function describeField(diff: FieldDiff): string {
  const { field, before, after } = diff;
  if (field === 'generation') return 'restart: all replicas';
  if (after === null) return `${labelOf(diff)}: ${field === 'stopped' ? 'none' : 'removed'}`;
  if (before === null) return `${labelOf(diff)}: ${after}`;
  return `${labelOf(diff)}: ${before === after ? 'changed' : `${before} -> ${after}`}`;
}

export const subjectOf = (diff: FieldDiff): string =>
  `the ${labelOf(diff)}${diff.container === undefined ? '' : ` of ${diff.container}`}`;

/** Words one changed field as a step, such as "change the image of web from a to b". */
export function fieldStep(diff: FieldDiff): string {
  const { field, before, after } = diff;
  if (field === 'generation') return 'restart all replicas';
  if (after === null && field === 'stopped') return `start ${before ?? ''} again`;
  if (after === null) return `remove ${subjectOf(diff)}`;
  if (before === null) return `set ${subjectOf(diff)} to ${after}`;
  return `change ${subjectOf(diff)} ${before === after ? '' : `from ${before} `}to ${after}`;
}

/** Formats the changed fields as lines, grouped under their containers. */
export function describeFields(fields: readonly FieldDiff[]): string[] {
  const marked = (diff: FieldDiff): string => {
    if (diff.after === null) return `  - ${labelOf(diff)}: ${diff.before ?? ''}`;
    return `  ${diff.before === null ? '+' : '~'} ${describeField(diff)}`;
  };
  // New private values have a line among the plan's effects.
  const shown = fields.filter(({ field, before, after }) => field !== 'secrets' || before !== after);
  return [...Map.groupBy(shown, ({ container }) => container)].flatMap(([container, diffs]) => {
    if (container === undefined) return diffs.map(describeField);
    const image = diffs.find(({ field }) => field === 'image');
    if (image?.after === null) return `- ${container}`;
    return [`${image?.before === null ? '+' : '~'} ${container}`, ...diffs.map(marked)];
  });
}

/** Returns one line for each changed field, for the result of `services.apply`. It is empty only if nothing differs. */
export function diffOf(before: Partial<ServiceSpec>, after: Partial<ServiceSpec>, hidden?: HiddenValues): string[] {
  const diffs = Map.groupBy(fieldDiffs(before, after, undefined, hidden), ({ container }) => container);
  const ofContainers = Object.keys({ ...before.containers, ...after.containers }).flatMap((name) =>
    containerLines(name, before.containers?.[name], after.containers?.[name], diffs.get(name) ?? []),
  );
  return [...ofContainers, ...(diffs.get(undefined) ?? []).map(describeField)];
}

type Fields = Readonly<Record<string, unknown>> | undefined;

function containerLines(name: string, from: Fields, to: Fields, diffs: readonly FieldDiff[]): string[] {
  if (to === undefined) return [`container ${name}: removed`];
  if (from === undefined) return [`container ${name}: added, with the image ${String(to['image'])}`];
  const changed = Object.keys({ ...from, ...to }).filter((field) => exactOf(from[field]) !== exactOf(to[field]));
  if (changed.length === 0) return [];
  // `diffs` leaves out some details, such as the order of mounts.
  const texts = diffs.length > 0 ? diffs.map(describeField) : changed.map((field) => `${nounOf(field)}: changed`);
  return texts.map((text) => `container ${name}, ${text}`);
}
