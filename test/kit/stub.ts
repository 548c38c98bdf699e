/** Collaborators for tests of refusals. Code that wrongly goes on then shows what it would have done, instead of crashing. */

/** Has `fields`. Every other member, at any depth, is a function that only appends its dotted name to `calls`. */
export function stub(fields: object = {}, calls: string[] = [], name = '') {
  return new Proxy(() => undefined, {
    get(_, key) {
      if (key in fields) return fields[key];
      // A stub is no promise and no iterable.
      if (key === 'then' || typeof key === 'symbol') return undefined;
      return stub({}, calls, name === '' ? key : `${name}.${key}`);
    },
    set: (_, key, value) => Reflect.set(fields, key, value),
    apply: () => void calls.push(name),
  });
}
