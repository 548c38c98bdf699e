import { expect, test } from 'vitest';
import * as z from 'zod';
import { Fault } from '#core/errors/fault.ts';
import { nameFlag } from '#core/node/command-line/name-flag.ts';
import { readSettings } from '#core/node/user-files/read-settings.ts';
import { check } from '#core/node/validation.ts';

const schema = z
  .strictObject({
    timeoutMs: z.int().min(1_000).max(86_400_000),
    expiresInMs: z.int().max(30 * 86_400_000),
    memoryBytes: z.int().min(16 * 1024 ** 2),
    labels: z.array(z.string().min(1)).max(2),
    options: z.object({ retries: z.int().max(10) }),
    role: z.enum(['member', 'voter']),
    url: z.url(),
    stop: z.union([z.string(), z.array(z.string())]),
  })
  .partial();
const problemOf = (value) => {
  const checked = check(schema, value, 'request');
  return checked.kind === 'invalid' ? checked.problem : 'valid';
};

test.each([
  [{ timeoutMs: 30 * 3_600_000 }, 'invalid timeoutMs: expected at most 24h'],
  [{ timeoutMs: 5 }, 'invalid timeoutMs: expected at least 1s'],
  [{ memoryBytes: 5 }, 'invalid memoryBytes: expected at least 16 MiB'],
  [{ labels: ['a', 'b', 'c'] }, 'invalid labels: expected at most 2 items'],
  [{ options: {} }, 'invalid options.retries: it is missing'],
  [{ role: 'king' }, 'invalid role: expected one of member, voter'],
  [{ url: 'attic' }, 'invalid url: expected a URL such as http://host:8080'],
  [{ stop: ['a', 1] }, 'invalid stop.1: expected text'],
  [{ force: true }, 'invalid request: unknown field force'],
  [{ timeoutMs: 1_000 }, 'valid'],
])('%j: %s', (value, problem) => expect(problemOf(value)).toBe(problem));

const flags = ['-t, --timeout <duration>', '--expires <duration>', '--label <text>', '--retries <n>'];
const verb = { name: 'run', summary: '', options: flags.map((each) => ({ flags: each, text: '' })) };

test.each([
  ['--timeout 30h', { timeoutMs: 30 * 3_600_000 }, '--timeout must be at most 24h'],
  ['-t 30h', { timeoutMs: 30 * 3_600_000 }, '--timeout must be at most 24h'],
  ['--expires=99w', { expiresInMs: 1e12 }, '--expires must be at most 30d'],
  ['--retries 11', { options: { retries: 11 } }, '--retries must be at most 10'],
  ['--label=', { labels: [''] }, 'invalid --label: it is empty'],
  ['-- sleep --timeout 1', { timeoutMs: 5 }, 'invalid timeout: expected at least 1s'],
])('the error for `%s` names what was typed', (typed, value, message) => {
  expect(nameFlag(new Fault('RN-AGENT-008', problemOf(value)), verb, typed.split(' '))).toMatchObject({
    code: 'RN-AGENT-008',
    exit: 64,
    message,
  });
});

test('a setting without a description gets a plain message', () => {
  const reading = readSettings('port: 70000\n', z.strictObject({ port: z.int().max(65_535), name: z.string() }));
  expect(reading.kind === 'problems' && reading.problems.map(({ text }) => text).toSorted()).toEqual([
    'name is missing; expected text',
    'port: 70000 is not allowed; expected at most 65535',
  ]);
});

test('the error for an invalid choice lists the allowed values if the description does not', () => {
  const reading = readSettings('disk: sd\n', z.strictObject({ disk: z.enum(['card', 'other']).describe('its kind') }));
  expect(reading).toMatchObject({
    problems: [{ text: 'disk: "sd" is not allowed; expected its kind (one of card, other)' }],
  });
});
