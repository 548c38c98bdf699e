/** The changes that set up the colonize role, and that end it. */
import * as z from 'zod';
import { seal } from '#agent/lib/secrets/envelope.ts';
import type { Envelope } from '#agent/lib/secrets/schemas.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { findMember, membersOf } from '#agent/platform/peers/selection.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { userProblem } from '#provisioner/ssh/host-name.ts';
import { REPLACE_KEY, ROLE_REQUEST } from '../public/assignment.ts';
import { policyOf, SUDO_SECRET, userOf, withDefaults, withSecret, withUser } from './options.ts';

export const DEFAULT_USER = 'pi';

/** Encrypts the sudo password for the node that gets the role, and for the voters that can take it over. */
export async function sealPassword(api: ApiCaller, node: Pick<NodeView, 'aid'>, password: string): Promise<Envelope> {
  const voters = (await api.call('status', {})).nodes.filter(({ voter, liveness }) => voter && liveness === 'up');
  const nodes = [...new Set([node, ...voters].map(({ aid }) => aid))];
  return seal(SUDO_SECRET, password, await api.call('secrets.readers', { name: SUDO_SECRET, nodes }));
}

export const setUpRole = defineChange({
  name: 'onboarding.set-up',
  summary: 'Let a node add the cards that have the key line. Settings that are left out stay as they are.',
  method: 'onboarding.set-role',
  input: z.strictObject({
    node: nodeReference.optional(),
    user: z
      .string()
      .refine((name) => userProblem(name) === null, 'expected a user name, such as pi')
      .optional()
      .describe('the user that the cards have'),
    password: z
      .string()
      .regex(/^[^\r\n\0]+$/, 'expected one line')
      .optional()
      .describe("that user's password, for sudo"),
    newKey: z.boolean().default(false),
  }),
  withoutSecrets: (input) => ({ ...input, ...(input.password !== undefined && { password: 'withheld' }) }),
  async plan({ node: reference, user: typed, password, newKey }, { api }) {
    const [status, role] = await Promise.all([api.call('status', {}), api.call('onboarding.role', {})]);
    const { aid, name } = findMember(membersOf(status), reference ?? role?.node ?? status.self.aid);
    const user = typed ?? userOf(role?.options ?? []) ?? DEFAULT_USER;
    const words = withUser(withDefaults(role?.options ?? []), user);
    const options = password === undefined ? words : withSecret(words);
    const steps = [
      `let ${name} look for new machines on the network, and log in to them as ${user}`,
      "install roboNet on each machine that has the key line, and give it your apps' data and passwords",
      ...(password === undefined ? [] : ['store the password encrypted, and send it only to those machines']),
      ...(newKey ? [REPLACE_KEY] : []),
    ];
    const policy = policyOf(options) ?? '';
    return {
      steps,
      warnings: policy === 'prepared' ? [] : [`The policy stays ${policy}, as it was set in a terminal.`],
      approval: await api.call('approvals.preview', ROLE_REQUEST),
      resolved: { aid, name, options, netboot: role?.netboot },
    };
  },
  async run({ aid, name, options, netboot }, { api, input: { password, newKey }, callApproved }) {
    const sudoPassword = password === undefined ? undefined : await sealPassword(api, { aid }, password);
    await callApproved('onboarding.set-role', { role: { node: aid, options, netboot, newKey, sudoPassword } });
    return { message: `${name} now adds the machines that have the key line.` };
  },
});

const END_ROLE = 'end the colonize role of the mesh';

export const endRole = defineChange({
  name: 'onboarding.end-role',
  summary: 'End the colonize role of the mesh, and revoke its sudo password.',
  method: 'onboarding.set-role',
  input: z.strictObject({}),
  isDirect: true,
  async plan(_, { api }) {
    return { steps: [END_ROLE], approval: await api.call('approvals.preview', ROLE_REQUEST), resolved: null };
  },
  async run(_, { callApproved }) {
    await callApproved('onboarding.set-role', { role: null });
    return {
      message: 'The colonize role of the mesh has ended.',
      result: { action: 'colonize off', steps: [END_ROLE], changed: true },
    };
  },
});
