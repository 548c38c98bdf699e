import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import * as z from 'zod';
import { decodeText } from '../text-encoding.ts';
import { parsePassword } from './password.ts';
import { formatProblems } from './problem.ts';
import { readSettings } from './read-settings.ts';

const schema = z.strictObject({
  version: z.string().optional(),
  log_level: z.enum(['info', 'debug']).optional(),
  port: z.int().optional().describe('a port'),
  enabled: z.boolean().optional(),
  command: z.array(z.string()).optional().describe('a list of words'),
  env: z.record(z.string(), z.string()).optional(),
  login: z
    .strictObject({
      user: z.string().describe('a user name'),
      password: z.string().optional().meta({ verbatim: true }),
    })
    .optional(),
  steps: z
    .array(z.union([z.string(), z.strictObject({ run: z.string(), retries: z.int().describe('a count') })]))
    .optional(),
});

function read(text: string) {
  const reading = readSettings(text, schema);
  return reading.kind === 'settings' ? reading.settings : formatProblems('f', reading.problems);
}

describe.each([
  ['UTF-8 with a byte order mark', (text: string) => Buffer.from(`\ufeff${text}`)],
  ['UTF-16LE with CRLF', (text: string) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ['UTF-16BE', (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ['CR line ends', (text: string) => Buffer.from(text.replaceAll('\n', '\r'))],
])('%s', (_name, save) => {
  it('gives the same settings, line numbers and password', () => {
    expect(read(decodeText(save('# note\nversion: Café\n')))).toEqual({ version: 'Café' });
    expect(read(decodeText(save('# note\n\nport: x\n')))).toMatch(/^f:3:7:/);
    expect(parsePassword(decodeText(save(' Grüße #1 \nnote\n')))).toEqual({ kind: 'password', password: ' Grüße #1 ' });
  });
});

it('a legacy code page is harmless in comments and refused in values', () => {
  const saved = (text: string) => decodeText(Buffer.from(text, 'latin1'));
  expect(read(saved('# Café\nport: 1\n'))).toEqual({ port: 1 });
  expect(read(saved('port: 1\nversion: Café\n'))).toMatch(/^f:2:.*UTF-8/);
  expect(parsePassword(saved('Café\n'))).toMatchObject({ why: expect.stringContaining('UTF-8') });
});

it.each([
  ['version: 1.10\nport: "80"\nenabled: No', { version: '1.10', port: 80, enabled: false }],
  ['Log-Level: DEBUG\nenv: {Path: 007, PATH: true}', { log_level: 'debug', env: { Path: '007', PATH: 'true' } }],
  ['command: [ls, ~, 05, ""]\nenv:\n# A: b\nport: null', { command: ['ls', '~', '05', ''] }],
  ['```yaml\nport: 1\n```\n', { port: 1 }],
  ['command: uptime', { command: ['uptime'] }],
  ['login:\n\u00a0\u00a0user:\u00a0pi', { login: { user: 'pi' } }],
])('reads %j', (text, settings) => {
  expect(read(text)).toEqual(settings);
});

it.each([
  ['port: 1\nPORT: 2', /^f:2:1: this key appears twice/],
  ['version: !new one', /^f:1:.*single quotes/],
  ['version: “1”', /typographic/],
  ['command: sleep 5', /expected a list of words/],
  ['port: 1\nlogin:\n  password: x', /^f:2:1: login.user is missing; expected a user name/],
  ['login:\nuser: pi', /^f:2:1: 'user' belongs under login/],
  ['login:\n  user: pi\n  pasword: #1', /^f:3:3: .*did you mean password/],
  ['login: {user: pi, password: a,b}', /comma/],
  ['steps:\n  - a\n  - run: b\n    retries: x', /^f:4:14: steps.1.retries.*a count/],
  ['{\\rtf1 port: 1}', /plain text/],
])('explains %j', (text, message) => {
  expect(read(text)).toMatch(message);
});

it('an unquoted verbatim value is read whole, or its line is reported', async () => {
  const typed = fc
    .string({ unit: fc.constantFrom(...'ab1 !&*#:,-?|>[]{}%@`~\\\'"'.split('')), minLength: 4, maxLength: 10 })
    .map((text) => text.trim());
  await fc.assert(
    fc.property(typed, (password) => {
      fc.pre(password.length >= 4 && !/^["']|^[|>].* #/.test(password));
      const reading = readSettings(`login:\n  user: pi\n  password: ${password}`, schema);
      const [reported] = reading.kind === 'problems' ? reading.problems : reading.warnings;
      if (reported === undefined) expect(reading).toMatchObject({ settings: { login: { password } } });
      else expect(reported.line).toBe(3);
    }),
    { seed: 1, numRuns: 500 },
  );
});
