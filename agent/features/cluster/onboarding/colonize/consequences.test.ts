import { expect, test } from 'vitest';
import { READY_SKILL } from '../public/assignment.ts';
import { roleConsequences } from './consequences.ts';

const member = (name, voter) => ({ aid: name, name, voter, liveness: 'up', capabilities: { skills: [READY_SKILL] } });
const ROLE = { node: 'shed' };

test('the colonize role moves to a voter, stops without one, and does not depend on a standby', () => {
  const shed = member('shed', false);
  const attic = member('attic', true);
  expect(roleConsequences(ROLE, [shed, attic], shed, 'remove')).toMatchObject([{ impact: 'moves' }]);
  expect(roleConsequences(ROLE, [shed, member('desk', false)], shed, 'remove')).toMatchObject([{ impact: 'stops' }]);
  expect(roleConsequences(ROLE, [shed, attic], attic, 'remove')).toEqual([]);
});
