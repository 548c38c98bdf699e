import { expect, test } from 'vitest';
import { findMember, termsOf } from './selection.ts';

test('an unknown node and an unknown skill each get their own next step', () => {
  expect(() => findMember([], 'shed')).toThrow(
    expect.objectContaining({ code: 'RN-AGENT-019', next: '`robonet nodes` lists the nodes.' }),
  );
  expect(() => termsOf('skill=snap', [])).toThrow(
    expect.objectContaining({ code: 'RN-TASK-001', next: expect.stringContaining('config set skills.NAME') }),
  );
});
