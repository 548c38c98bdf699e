import { expect, test } from 'vitest';
import { describeDrained } from './drained.ts';
import { refusalForData } from './retirement.ts';

const changes = { kind: 'snapshot', name: 'wiki', text: 'unreplicated changes of wiki' };

test('a node with unreplicated changes is not called safe to unplug', () => {
  expect(describeDrained('shed', [{ kind: 'plugin' }])).toContain('safe to unplug');
  expect(describeDrained('shed', [changes])).not.toContain('safe');
});

test('its retirement is refused with the released exit status, and lists the losses as its removal does', () => {
  const { exit, retry, losses } = refusalForData({ node: 'A', name: 'shed' }, [changes]);
  expect([exit, retry, losses]).toEqual([77, 'never', [{ id: 'snapshot:wiki@A', text: changes.text }]]);
});
