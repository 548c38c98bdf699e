import { expect, test } from 'vitest';
import { effectsOf, summarize } from '#agent/lib/requests/effects.ts';
import { pack } from '#agent/platform/codec/payload.ts';
import { serviceSpec } from '../public/spec.ts';
import { rules } from '../request-text.ts';

const KEY = 'services/trusted/definitions/proxy';
const plain = { containers: { web: { image: 'nginx:1' } }, volumes: { data: {} } };
const privileged = { ...plain, grant: { write: ['/etc'] } };
const definitionOf = (spec) => pack({ spec: serviceSpec.parse({ command: [], ...spec }), previous: null });

function read(before, after, ...others) {
  const effects = effectsOf([{ kind: 'put', key: KEY, value: definitionOf(after) }, ...others], {
    rules: new Map([['services', rules]]),
    stored: (key) => (key === KEY && before !== undefined ? definitionOf(before) : undefined),
    nameOf: (node) => node,
  });
  return { summary: summarize(effects), grants: effects.filter(({ isDetail }) => !isDetail).map(({ text }) => text) };
}

test.each([
  ['install the app proxy', undefined, plain],
  ['stop the app proxy', plain, { ...plain, replicas: 0 }],
  ['start the app proxy', { ...plain, replicas: 0 }, plain],
  ['restart the app proxy', plain, { ...plain, generation: 7 }],
  ['change the app proxy', plain, privileged],
  ['change the app proxy', plain, { ...privileged, replicas: 0 }],
  ['run 3 replicas of the service proxy', { command: ['httpd'] }, { command: ['httpd'], replicas: 3 }],
])('a request to %s says so', (summary, before, after) => {
  expect(read(before, after).summary).toBe(summary);
});

test('a stop grants nothing', () => {
  expect(read(plain, { ...plain, replicas: 0 }).grants).toEqual([
    'keep proxy stopped until someone starts it; its data stays',
  ]);
});

test.each([
  ['are new', plain],
  ['were stored without an approval', privileged],
])('a stop names privileges that %s', (_, before) => {
  expect(read(before, { ...privileged, replicas: 0 }).grants[0]).toMatch(/once it is started.*\/etc/);
});

test('a harmless purpose does not stand for a request with an unknown write', () => {
  const unknown = { kind: 'put', key: 'valves/approved/open', value: pack(true) };
  expect(read(plain, { ...plain, replicas: 0 }, unknown).summary).toContain('CANNOT EXPLAIN');
});
