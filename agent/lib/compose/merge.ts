/** How an override file, or a service that extends another, changes its base. */
import { child, type Field, isList, isMapping, mapEntries, textOf, withEntries } from './field.ts';

const REPLACED =
  /^services\/[^/]+\/(?:command|entrypoint|healthcheck\/test|ulimits\/[^/]+|environment\/.*|build\/args\/.*)$/;

const keyed =
  (...keys: readonly string[]) =>
  (item: Field): string =>
    keys.map((key) => textOf(child(item, key))).join(':');
const beforeEquals = (item: Field): string => textOf(item).split('=')[0] ?? '';

/**
 * For each of these lists, the function that gives an item's identity. A later item replaces an earlier item with the
 * same identity.
 */
const IDENTITIES = new Map<string, (item: Field) => string>([
  ...'aliases cap_add cap_drop dns dns_opt dns_search expose link_local_ips links profiles tags tmpfs'
    .split(' ')
    .map((key) => [key, beforeEquals] as const),
  ...['devices', 'secrets', 'volumes'].map((key) => [key, keyed('target')] as const),
  ['configs', (item) => keyed('target')(item) || `/${keyed('source')(item)}`],
  ['env_file', keyed('path')],
  ['config', keyed('subnet')],
  ['ports', (item) => (keyed('host_ip')(item) || '0.0.0.0') + keyed('', 'published', 'target', 'protocol')(item)],
]);

/**
 * Merges `override` into `base`. `path` is the position of both in the file, such as `services/web`. A `!reset` stays
 * in the result until `settle`.
 */
export function merge(base: Field | undefined, override: Field, path: string): Field {
  if (base === undefined || base.tag === 'reset' || override.tag !== undefined || REPLACED.test(path)) return override;
  if (override.value === null) return base;
  if (isList(base.value) && isList(override.value)) {
    const known = new Set(path.endsWith('/extra_hosts') ? base.value.map(({ spelling }) => spelling?.typed) : []);
    return { ...base, value: [...base.value, ...override.value.filter(({ spelling }) => !known.has(spelling?.typed))] };
  }
  if (!isMapping(base.value) || !isMapping(override.value)) return override;
  const drivers = [base, override].map(keyed('driver'));
  if (/^services\/[^/]+\/logging$/.test(path) && !drivers.includes('') && drivers[0] !== drivers[1]) return override;
  return withEntries(
    base,
    [...override.value].map(([key, entry]) => [
      key,
      merge(child(base, key), entry, path === '' ? key : `${path}/${key}`),
    ]),
  );
}

/**
 * Removes the entries that `!reset` marks, and duplicate list items, from a merged field. The result has no tags, because
 * a tag applies only to its own position in its own file.
 */
export function settle(merged: Field, path = ''): Field {
  const field = { ...merged, tag: undefined };
  if (isMapping(field.value))
    return mapEntries(field, (entry, key) =>
      entry.tag === 'reset' ? undefined : settle(entry, path === '' ? key : `${path}/${key}`),
    );
  if (path.startsWith('x-')) return field;
  const identity = IDENTITIES.get(path.slice(path.lastIndexOf('/') + 1));
  if (!isList(field.value) || identity === undefined) return field;
  return { ...field, value: [...new Map(field.value.map((item, index) => [identity(item) || index, item])).values()] };
}
