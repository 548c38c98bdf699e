/** Settings as flat keys, such as `port`, `labels.room` or `web.port`. Each entry of a map is a key of its own, so layers merge by entry. */
export type Values = Readonly<Record<string, unknown>>;

export function isMap(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function flatten(settings: object, prefix = ''): Values {
  return Object.fromEntries(
    Object.entries(settings).flatMap(([name, value]: [string, unknown]): [string, unknown][] => {
      if (isMap(value)) return Object.entries(value).map(([entry, inner]) => [`${prefix}${name}.${entry}`, inner]);
      return value === undefined ? [] : [[prefix + name, value]];
    }),
  );
}

/** The entries of the map `name`. A null value is a removed entry. */
export function entriesOf(values: Values, name: string): Values {
  return Object.fromEntries(
    Object.entries(values).flatMap(([key, value]) =>
      key.startsWith(`${name}.`) && value !== null ? [[key.slice(name.length + 1), value]] : [],
    ),
  );
}
