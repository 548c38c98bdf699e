/** Operators of a mesh of test agents. */
import { randomBytes } from 'node:crypto';
import { SESSION_MS, signSession } from '#agent/platform/authority/session.ts';
import { hex } from '#core/bytes/bytes.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import type { OperatorRole } from '#mesh/approvals/operators.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import { eventually, type TestAgents } from './agents.ts';
import { MESH_PORT } from '#mesh/driver/mesh-node-options.ts';

export async function addOperator({ agents }: TestAgents, name: string, role: OperatorRole) {
  const crypto = createNodeCrypto();
  const key = crypto.signKey(randomBytes(32));
  const founder = agents[0]!;
  const operator = { name, role, key: formatPublicKey(key.publicKey) };
  const { request } = await founder.client.call('approvals.add-operator', operator);
  await eventually(async () => {
    if (agents.every(({ node }) => node.credentials.operator(hex(key.publicKey)) !== undefined)) return;
    // Three verified members become voters by themselves after some seconds. An admin must then sign the request.
    if (request !== null && founder.node.credentials.approvers().length > 1)
      await founder.robonet(['approve', request]);
    throw new Error(`${name} is unknown`);
  });
  const principalOn = (index: number, token?: string) =>
    agents[index]!.platform('approvals').authority.ofClient({ name, role, key: key.publicKey }, token);
  const signer = {
    publicKey: key.publicKey,
    sign: (message: Uint8Array) => Promise.resolve(crypto.sign(key, message)),
  };
  return {
    key: operator.key,
    signer,
    /** After a login at this agent. */
    principalOn,
    /** The same with a session token, as the command line sends it. */
    signedOn: async (index: number) =>
      principalOn(index, await signSession(signer, agents[index]!.node.status().self.aid, Date.now() + SESSION_MS)),
  };
}

/** Call it with 1, 2 and 3 for two agents and an outsider. That joins last, because three members never keep two voters. */
export async function growVoters({ agents, outsiders }: TestAgents, voters: number) {
  const founder = agents[0]!;
  if (voters > agents.length) {
    const { node } = outsiders[0]!;
    await node.join({ mode: 'request', mesh: null, expect: null, peers: [`${founder.host}:${MESH_PORT}`] });
    await eventually(() => founder.node.approve(node.status().self.fingerprint));
    agents.push(outsiders[0]!);
  }
  await eventually(async () => {
    if (agents.every(({ node }) => node.status().nodes.filter(({ voter }) => voter).length === voters)) return;
    throw new Error((await founder.robonet(['voters', 'add', agents.at(-1)!.name])).err);
  });
}
