/** Recognises the transaction that gives a board the settings of its former identity, for a voter that approves it for an admin. */
import { isDeepStrictEqual } from 'node:util';
import type { RequestedWrites } from '#agent/platform/contract/operation.ts';
import { changeSchema } from './records.ts';
import { digestOf, makesChange } from './signed-change.ts';

interface Restoration {
  readonly aid: string;
  readonly formerAid: string;
  readonly settings: Readonly<Record<string, unknown>>;
}

/**
 * Whether a request does nothing but give a re-flashed machine its former settings. The admin cannot sign the change
 * itself, because it can be planned only once the machine has joined.
 */
export function onlyRestoresSettings({ aid, formerAid, settings }: Restoration, request: RequestedWrites): boolean {
  const [first] = request.writes;
  const change = first?.kind === 'put' ? changeSchema.safeParse(first.value).data : undefined;
  if (change?.restores !== formerAid) return false;
  const hasNoExtras = change.cancels === undefined && change.rollout?.check === undefined;
  const isPlanned = change.edits.every(
    ({ scope, key, value }) => scope === `node:${aid}` && isDeepStrictEqual(value ?? null, settings[key]),
  );
  return hasNoExtras && isPlanned && makesChange(digestOf(change), request);
}
