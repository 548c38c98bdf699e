import { expect, test } from 'vitest';
import { commandOf } from '#test/kit/commands.ts';
import { requestFor } from './for-caller.ts';

const platform = { authority: { isLoneMember: ({ kind }) => kind === 'node' } };

test("a viewer reads a command's arguments neither in its summary nor in its grants", () => {
  const text = 'run "login hunter2"';
  const view = commandOf({ operation: 'feature-policy', what: text, summary: text, grants: ['env: hunter2'] });
  expect(JSON.stringify(requestFor(platform, { role: 'viewer' }, view))).not.toContain('hunter2');
  expect(requestFor(platform, { role: 'admin' }, view)).toEqual(view);
});

test("an approver without an operator's key reads the command of a service, but no value of an app", () => {
  const effect = { danger: 'access', text: 'it runs login hunter2', publicText: 'it runs login' };
  const readBy = (caller, effects) => JSON.stringify(requestFor(platform, caller, commandOf({ effects })));
  const member = { kind: 'node', node: 'another', role: 'local' };
  expect(readBy(member, [effect])).toContain('hunter2');
  expect(readBy(member, [{ ...effect, hasAppValues: true }])).not.toContain('hunter2');
  expect(readBy({ kind: 'key', role: 'admin' }, [{ ...effect, hasAppValues: true }])).toContain('hunter2');
});
