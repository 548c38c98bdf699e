import { expect, test } from 'vitest';
import { serviceSpec } from '#agent/lib/services/spec.ts';
import { Permissions } from './permissions.ts';

const specOf = (digit, more = {}) =>
  serviceSpec.parse({
    containers: {
      web: {
        image: 'web:1',
        network: 'host',
        pin: { digest: `sha256:${digit.repeat(64)}`, architectures: ['x64'] },
        ...more,
      },
    },
  });

/** Version 1 is approved, and the node `a` may update it. */
function setUp() {
  const entries = new Map();
  let revision = 0;
  const write = (writes) => {
    revision += 1;
    for (const { kind, key, value } of writes) {
      if (kind === 'put') entries.set(key, { key, value, revision });
      else entries.delete(key);
    }
  };
  const list = (prefix) => ({ entries: [...entries.values()].filter(({ key }) => key.startsWith(prefix)) });
  const at = (prefix) => ({ at, local: { list, get: (key) => entries.get(prefix + key) } });
  const definition = { created: 1, value: { spec: specOf('1') } };
  const permissions = new Permissions(
    { store: at(''), authority: { rightsOf: () => ({ role: 'admin', ended: null }) } },
    { definitions: { local: { get: () => definition } }, placementOf: () => ({ versions: {} }) },
  );
  write(permissions.approve('shop', specOf('1'), {}));
  write(permissions.delegations.assign('shop', 'a'));
  const mayRun = (spec) => permissions.refusal('shop', spec, undefined, 1) === null;
  const claim = (node, spec) => write(permissions.delegations.record(node, 'shop', spec, specOf('1'), [specOf('2')]));
  return { permissions, definition, write, mayRun, claim };
}

test('one approval covers a series of updates by the delegate', () => {
  const { permissions, definition, write, mayRun } = setUp();
  for (const spec of ['2', '3', '4'].map((digit) => specOf(digit))) {
    expect(mayRun(spec)).toBe(false);
    write([
      ...permissions.withdraw('shop', spec),
      ...permissions.delegatedUpdate('a', 'shop', definition.value.spec, spec),
    ]);
    definition.value.spec = spec;
    expect(mayRun(spec)).toBe(true);
  }
});

test('it covers no other node, and no change besides the digests', () => {
  const { permissions, mayRun, claim } = setUp();
  expect(permissions.delegatedUpdate('b', 'shop', specOf('1'), specOf('2'))).toBeUndefined();
  claim('b', specOf('2'));
  claim('a', specOf('2', { privileged: true }));
  expect([specOf('2'), specOf('2', { privileged: true })].map(mayRun)).toEqual([false, false]);
});

test('its end leaves the running version approved, and no later one', () => {
  const { permissions, write, mayRun, claim } = setUp();
  claim('a', specOf('2'));
  write(permissions.delegations.assign('shop', undefined));
  claim('a', specOf('3'));
  expect([specOf('2'), specOf('3')].map(mayRun)).toEqual([true, false]);
});
