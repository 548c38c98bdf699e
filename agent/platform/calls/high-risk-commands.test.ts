import { expect, test, vi } from 'vitest';
import * as z from 'zod';
import { encodeFeatureArgs } from '#mesh/approvals/feature-args.ts';
import { HighRiskCommands } from './high-risk-commands.ts';

test('an operation runs only if it was approved in its own risk class', async () => {
  const handlers = new Map();
  const route = { spec: { risk: 'irreversible', input: z.null() }, invoke: vi.fn() };
  new HighRiskCommands({ handle: (name, handler) => handlers.set(name, handler) }, async () => route);
  const args = encodeFeatureArgs({ name: 'disks.use', input: 'null' });
  const outcomes = await Promise.allSettled([...handlers.values()].map((handler) => handler(args, 'a')));
  const performed = [...handlers.keys()].filter((_, index) => outcomes[index].status === 'fulfilled');
  expect(performed).toEqual(['turn.feature-irreversible']);
  expect(route.invoke).toHaveBeenCalledOnce();
});
