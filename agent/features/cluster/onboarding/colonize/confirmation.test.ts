/** What becomes of a provisioning node's confirmations when it is taken out. No provisioner runs. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { MESH_PORT } from '#mesh/driver/mesh-node-options.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { proofKey, ROLE_KEY, witnessKey } from '../public/assignment.ts';
import { isConfirmedByRole } from '../public/confirmation.ts';

let mesh, voter, holder, card, late;
const selfOf = ({ node }) => node.status().self;
const storeOf = (agent) => agent.platform('onboarding').store;
const prove = (by, agent) => storeOf(by).put(proofKey(selfOf(by).aid, selfOf(agent).fingerprint), true);

function isConfirmed({ name }) {
  const platform = voter.platform('onboarding');
  return isConfirmedByRole(platform, platform.members.find(name));
}

async function run(words) {
  const { code, err } = await voter.robonet(words);
  expect(code, err).toBe(0);
}

async function takeOutHolder(...words) {
  await holder.stop();
  await run(['node', ...words, 'holder', '--yes']);
  await eventually(() => expect(voter.platform('onboarding').members.list()).toHaveLength(2));
}

beforeEach(async () => {
  // Invited members do not become voters.
  mesh = await startAgents(['voter', 'holder', 'card'], { join: 'token', outsiders: ['late'] });
  [voter, holder, card] = mesh.agents;
  [late] = mesh.outsiders;
  // No node has this role's key, so none starts the provisioner.
  const { aid } = selfOf(holder);
  const value = { node: aid, origin: aid, options: [], publicKey: 'absent', confirmsProven: true };
  await storeOf(voter).requestApproval({ writes: [{ kind: 'put', key: ROLE_KEY, value }] }, 'colonize on');
  await prove(holder, card);
  await eventually(() => expect(isConfirmed(card)).toBe(true));
  await eventually(() => expect(storeOf(voter).local.get(witnessKey(selfOf(card).aid))).toBeDefined());
});
afterEach(() => mesh.stop());

test('a removed provisioning node keeps its cards confirmed, and confirms no node that joins later', async () => {
  await prove(holder, late);
  // A stolen voter could write this record before its removal.
  await storeOf(voter).put(witnessKey(selfOf(late).aid), { holder: selfOf(holder).aid, joinedAt: Date.now() });
  await takeOutHolder('forget');
  const { token } = await voter.node.invite({ role: 'member', uses: 1, expiresInMs: 600_000, label: null });
  await late.node.join({ mode: 'token', token, peers: [`${voter.host}:${MESH_PORT}`] });
  await eventually(() => expect([card, late].map(isConfirmed)).toEqual([true, false]));
});

test('a ban of the provisioning node ends its confirmations', async () => {
  await takeOutHolder('bar');
  expect(isConfirmed(card)).toBe(false);
});
