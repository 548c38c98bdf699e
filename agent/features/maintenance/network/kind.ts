/** The operation that changes network settings, one node at a time. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { envelope } from '#agent/lib/secrets/schemas.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import type { Touch } from '#agent/platform/contract/effects.ts';
import { nodeLock, type OperationKind } from '#agent/platform/contract/operation.ts';
import { NETWORK_LIMITS } from './model/limits.ts';
import { type Change, change } from './model/schemas.ts';

/**
 * The label under which a Wi-Fi password is sealed. No stored secret can have this name, so none can be passed off as a
 * Wi-Fi password.
 */
export const PASSWORD_LABEL = 'Wi-Fi password';

const input = z.object({
  nodes: z
    .array(z.object({ aid: z.string(), name: z.string() }))
    .min(1)
    .max(NETWORK_LIMITS.nodesMax),
  change,
  password: envelope.optional(),
});
export type ChangeInput = z.infer<typeof input>;

/** Returns the value after a round trip through JSON, which drops undefined fields as the signature does. */
const asJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

/** Returns what a network change touches. Its right omits the password, because each run seals the password anew. */
export function touchOfChange(node: string, wanted: Change): Touch {
  const right = {
    action: `change the network settings of ${node}`,
    detail: canonicalJson(asJson(wanted)),
    isComplete: true,
  } as const;
  return { kind: 'admin', action: 'change network settings', right };
}

export const networkChange: OperationKind<ChangeInput> = {
  name: 'network.change',
  input,
  needsAdmin: true,
  touches: ({ nodes, change: wanted }) => nodes.map(({ name }) => touchOfChange(name, wanted)),
  title: ({ nodes, change: { kind } }) =>
    `changing the ${kind === 'address' ? 'address' : 'Wi-Fi networks'} of ${nodes.map(({ name }) => name).join(', ')}`,
  locks: ({ nodes }) => nodes.map(({ aid }) => nodeLock(aid)),
  permits: (signed, { method, input: asked }) =>
    method === 'network.try' &&
    signed.nodes.some(({ aid }) => aid === asked['node']) &&
    isDeepStrictEqual(asJson([signed.change, signed.password]), asJson([asked['change'], asked['password']])),
};
