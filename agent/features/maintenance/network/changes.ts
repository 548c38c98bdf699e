import * as z from 'zod';
import { consequencesOf } from '#agent/features/cluster/changes/public/node-plan.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { networkChange } from './kind.ts';
import { type Change, outcomes } from './model/schemas.ts';
import { checkPassword } from './model/settings.ts';
import { checkOnNodes, planChange } from './plan.ts';

/**
 * The placeholder for the Wi-Fi password in the request for a plan. The agent that plans must not learn the password;
 * only the nodes that use it can unseal it.
 */
const PASSWORD_STAND_IN = 'withheld';

export const changeNetwork = defineChange({
  name: 'network.change',
  summary: 'Change the address or the Wi-Fi networks of nodes.',
  method: 'network.change',
  input: z.strictObject({
    nodes: z.union([z.literal('all'), z.array(nodeReference).min(1).readonly()]),
    change: z.unknown().describe('as of `network.change`'),
    password: z.string().optional(),
  }),
  withoutSecrets(given) {
    if (given.password === undefined) return given;
    checkPassword(given.password, (given.change as { readonly security?: unknown }).security);
    return { ...given, password: PASSWORD_STAND_IN };
  },
  async plan(request, { api }) {
    const { input, steps, skipped, unreached, warnings } = await planChange(api, request);
    await checkOnNodes(api, input);
    const readdressed = mayGetNewAddress(input.change) ? input.nodes : [];
    const consequences = await Promise.all(readdressed.map((node) => consequencesOf(api, node, 'readdress')));
    return {
      steps,
      consequences: consequences.flat(),
      warnings: [...skipped.filter((text) => !unreached.includes(text)), ...warnings],
      skipped: unreached,
      resolved: { nodes: input.nodes.map(({ aid }) => aid), skipped },
    };
  },
  async run({ nodes: planned, skipped }, { api, input: request, operate }) {
    // The client builds what it signs, and seals the password.
    const { input } = await planChange(api, { ...request, nodes: planned });
    const nodes = outcomes.parse(await operate(networkChange, input));
    return { message: `Done on ${nodes.map(({ node }) => node).join(', ')}.`, result: { nodes, skipped } };
  },
});

export const changes = [changeNetwork];

function mayGetNewAddress(change: Change): boolean {
  if (change.kind === 'address') return change.address !== 'current';
  return change.kind === 'add-wifi' && change.isFallback !== true;
}
