/** Operators of a mesh of test agents. */
import { randomBytes } from 'node:crypto';
import { SESSION_MS, signSession } from '#agent/platform/authority/session.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import type { OperatorRole } from '#mesh/approvals/operators.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import { eventually, type TestAgents } from './agents.ts';

export async function addOperator({ agents }: TestAgents, name: string, role: OperatorRole) {
  const crypto = createNodeCrypto();
  const key = crypto.signKey(randomBytes(32));
  await agents[0]!.client.call('approvals.add-operator', { name, role, key: formatPublicKey(key.publicKey) });
  await eventually(() => {
    if (agents.some(({ node }) => node.credentials.operator(Buffer.from(key.publicKey).toString('hex')) === undefined))
      throw new Error(`${name} is unknown`);
  });
  const principalOn = (index: number, token?: string) =>
    agents[index]!.platform('approvals').authority.ofClient({ name, role, key: key.publicKey }, token);
  const signer = {
    publicKey: key.publicKey,
    sign: (message: Uint8Array) => Promise.resolve(crypto.sign(key, message)),
  };
  return {
    /** After a login at this agent. */
    principalOn,
    /** The same with a session token, as the command line sends it. */
    signedOn: async (index: number) =>
      principalOn(index, await signSession(signer, agents[index]!.node.status().self.aid, Date.now() + SESSION_MS)),
  };
}
