/** The difference between two definitions, as data and as text. Pure. */
import type { ContainerMount, ContainerSpec, ContainerValue } from '#agent/platform/workloads/container-spec.ts';
import type { FieldDiff } from './deployment.ts';
import { SERVICE_FIELDS, type ServiceField, VALUE_KINDS } from './fields.ts';
import { withHiddenValues } from './hidden-values.ts';
import { serviceSpec, type ServiceSpec } from './spec.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';

type Port = NonNullable<ContainerSpec['ports']>[number];

const NONE = '(none)';

const shortDigest = (digest: string): string => digest.slice('sha256:'.length, 'sha256:'.length + 12);

/** The keys of the private values of which the stored Compose file has a part. */
type PartlyPrivate = ReadonlySet<string> | undefined;

function valueText(value: ContainerValue, partly?: PartlyPrivate): string {
  if (typeof value === 'string') return JSON.stringify(value);
  return partly?.has(value.key ?? '') === true ? '(partly private)' : '(private)';
}

type Fact = Pick<FieldDiff, 'field' | 'key'> & { readonly text: string };

const show = (value: unknown): string => canonicalJson(value ?? '').replace(/^(?:""|\[\]|\{\})$/, NONE);
const optionOf = (field: string): ServiceField | undefined => SERVICE_FIELDS.find((each) => each.field === field);

/** Returns the fields that differ. Their texts show no password, so a changed one has the same text on both sides. */
export function fieldDiffs(
  before: Partial<ServiceSpec> | undefined,
  after: Partial<ServiceSpec>,
  partly?: PartlyPrivate,
): FieldDiff[] {
  const idOf = ({ container, field, key }: FieldDiff): string => JSON.stringify([container, field, key]);
  const textsOf = (spec: Partial<ServiceSpec> = {}): ReadonlyMap<string, string | null> =>
    new Map(exactDiffs(undefined, withHiddenValues(spec, 'passwords'), partly).map((diff) => [idOf(diff), diff.after]));
  const old = textsOf(before);
  const wanted = textsOf(after);
  return exactDiffs(before, after).map((diff) => ({
    ...diff,
    before: old.get(idOf(diff)) ?? null,
    after: wanted.get(idOf(diff)) ?? null,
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
  return [...new Map([...wanted, ...old])]
    .map(([id, { field, key }]) => ({
      field,
      key,
      before: old.get(id)?.text ?? null,
      after: wanted.get(id)?.text ?? null,
    }))
    .filter((diff) => diff.before !== diff.after);
}

function serviceFacts({ containers: _containers, env = {}, ...rest }: Partial<ServiceSpec>): Fact[] {
  const facts = Object.entries(rest).map(([field, value]) => {
    const { format } = VALUE_KINDS[optionOf(field)?.kind ?? 'number'];
    // An empty `publish` stands for the defaults.
    if (field === 'publish' && canonicalJson(value) === '{}') return { field, text: 'yes' };
    return { field, text: typeof value === 'number' && format !== undefined ? format(value) : show(value) };
  });
  const variables = Object.entries(env).map(([key, value]) => ({ field: 'env', key, text: valueText(value) }));
  return [...facts.filter(({ text }) => text !== NONE), ...variables];
}

function containerFacts(container: ContainerSpec | undefined, partly?: PartlyPrivate): Fact[] {
  if (container === undefined) return [];
  const { image, pin, environment = {}, mounts = [], ports = [], command, entrypoint, ...rest } = container;
  return [
    { field: 'image', text: pin === undefined ? image : `${image} (${shortDigest(pin.digest)})` },
    ...Object.entries({ entrypoint, command }).flatMap(([field, words]) =>
      words === undefined ? [] : { field, text: words.map((word) => valueText(word, partly)).join(' ') },
    ),
    ...(ports.length === 0 ? [] : [{ field: 'ports', text: ports.map(portText).join(', ') }]),
    ...Object.entries(environment).map(([key, value]) => ({
      field: 'environment',
      key,
      text: valueText(value, partly),
    })),
    ...mounts.map((mount) => ({ field: 'mounts', key: mount.target, text: mountText(mount, partly) })),
    ...Object.entries(rest).flatMap(([field, value]) =>
      value === undefined ? [] : { field, text: canonicalJson(value) },
    ),
  ];
}

export function labelOf({ field, key }: FieldDiff): string {
  const label = field === 'mounts' ? 'mount' : (optionOf(field)?.name ?? field);
  return key === undefined ? label : `${label} ${key}`;
}

/** Formats one changed field, such as "replicas: 1 -> 3". */
export function describeField(diff: FieldDiff): string {
  if (diff.field === 'generation') return 'restart: all replicas';
  if (diff.field === 'stopped') return describeStops(diff);
  if (diff.field === 'onDemand') return `only for \`app run\`: ${namesIn(diff.after).join(', ') || 'no container'}`;
  return `${labelOf(diff)}: ${diff.before ?? NONE} -> ${diff.after ?? NONE}`;
}

const namesIn = (text: string | null): readonly string[] => JSON.parse(text ?? '[]') as string[];

function describeStops({ before, after }: FieldDiff): string {
  const text = (names: readonly string[]): string => names.join(', ') || 'none';
  return `stopped containers: ${text(namesIn(before))} -> ${text(namesIn(after))}`;
}

/** Formats the changed fields as lines, grouped under their containers. */
export function describeFields(fields: readonly FieldDiff[]): string[] {
  const marked = (diff: FieldDiff): string => {
    if (diff.before === null) return `  + ${labelOf(diff)}: ${diff.after ?? ''}`;
    return diff.after === null ? `  - ${labelOf(diff)}: ${diff.before}` : `  ~ ${describeField(diff)}`;
  };
  return [...Map.groupBy(fields, ({ container }) => container)].flatMap(([container, diffs]) => {
    if (container === undefined) return diffs.map(describeField);
    const image = diffs.find(({ field }) => field === 'image');
    if (image?.after === null) return `- ${container}`;
    return [`${image?.before === null ? '+' : '~'} ${container}`, ...diffs.map(marked)];
  });
}

/**
 * Returns one line for each changed field, for the result of `services.apply`. Compares containers exactly, as JSON.
 */
export function diffOf(before: Partial<ServiceSpec>, after: Partial<ServiceSpec>): string[] {
  const own = fieldDiffs(before, after).filter(({ container }) => container === undefined);
  return [...containerLines(before.containers, after.containers), ...own.map(describeField)];
}

type Fields = Readonly<Record<string, Readonly<Record<string, unknown>> | undefined>>;

function containerLines(before: Fields = {}, after: Fields = {}): string[] {
  return Object.keys({ ...before, ...after }).flatMap((name) => {
    const from = before[name];
    const to = after[name];
    if (from === undefined || to === undefined)
      return `container ${name}: ${show(from?.['image'])} -> ${show(to?.['image'])}`;
    const changed = Object.keys({ ...from, ...to }).filter((field) => show(from[field]) !== show(to[field]));
    return changed.map((field) =>
      `container ${name}, ${field}: ${show(from[field])} -> ${show(to[field])}`.replace(/(sha256:\w{12})\w{52}/g, '$1'),
    );
  });
}

export function portText({ address, host, container, count = 1, protocol }: Port): string {
  const range = (first: number): string =>
    count === 1 ? String(first) : `${String(first)}-${String(first + count - 1)}`;
  return `${address === undefined ? '' : `${address}:`}${host === undefined ? 'any' : range(host)}:${range(container)}${protocol === 'udp' ? '/udp' : ''}`;
}

function mountText(mount: ContainerMount, partly: PartlyPrivate): string {
  if (mount.type === 'tmpfs')
    return mount.sizeBytes === undefined ? 'tmpfs' : `tmpfs of ${String(mount.sizeBytes)} bytes`;
  if (mount.type === 'text') return `file with ${valueText(mount.content, partly)}`;
  if (mount.type === 'share') {
    const access = mount.readOnly === true ? ', read-only' : '';
    return `${mount.fileSystem} share ${mount.server}:${mount.source} with ${valueText(mount.options, partly)}${access}`;
  }
  const source =
    mount.type === 'files'
      ? `copied files (${shortDigest(mount.source)})`
      : `${mount.type === 'host' ? 'host path' : 'volume'} ${mount.source}`;
  const details = [
    mount.type === 'volume' && mount.subpath !== undefined && `folder ${mount.subpath}`,
    mount.type === 'volume' && mount.ownerFiles !== undefined && `your files (${mount.ownerFiles})`,
    mount.type === 'host' && mount.propagation,
    mount.readOnly === true && 'read-only',
  ];
  return [source, ...details].filter(Boolean).join(', ');
}
