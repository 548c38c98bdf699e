import { expect, test } from 'vitest';
import * as z from 'zod';
import { UNKNOWN_METHOD } from '#agent/api/protocol.ts';
import { Fault } from '#core/errors/fault.ts';
import { validate } from '../codec/validate.ts';
import { ifUnsupported } from './older-agents.ts';

const outcomeOf = (call) =>
  Promise.try(call)
    .catch(ifUnsupported('older'))
    .catch(() => 'invalid');
const input = z.strictObject({ name: z.string(), limits: z.strictObject({}).optional() });

test.each([
  [UNKNOWN_METHOD, 'older'],
  ['the agent on attic does not support this request', 'older'],
  ['no method POST /v1/kv.get', 'older'],
  ['run: : Unrecognized key: "federated"', 'older'],
  ['the request is not JSON', 'invalid'],
])('"%s" means: %s', async (message, expected) => {
  expect(await outcomeOf(() => Promise.reject(new Fault('RN-AGENT-008', message)))).toBe(expected);
});

test.each([
  [{ name: 'a', added: true }, 'older'],
  [{ name: 'a', limits: { added: true } }, 'older'],
  [{ name: 1 }, 'invalid'],
])('the input %j means: %s', async (value, expected) => {
  expect(await outcomeOf(() => validate(input, value))).toBe(expected);
});
