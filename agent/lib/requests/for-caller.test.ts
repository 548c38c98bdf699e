import { expect, test } from 'vitest';
import { commandOf } from '#test/kit/commands.ts';
import { requestFor } from './for-caller.ts';

test("a viewer reads a command's arguments neither in its summary nor in its grants", () => {
  const text = 'run "login hunter2"';
  const view = commandOf({ operation: 'feature-policy', what: text, summary: text, grants: ['env: hunter2'] });
  expect(JSON.stringify(requestFor({ role: 'viewer' }, view))).not.toContain('hunter2');
  expect(requestFor({ role: 'admin' }, view)).toEqual(view);
});
