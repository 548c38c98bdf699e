/** Lets an admin sign a change of settings before it is requested. */
import { hash } from 'node:crypto';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import type { RequestedWrites } from '#agent/platform/contract/operation.ts';
import { type Change, changeSchema } from './records.ts';

/** Returns a digest of everything that a change does. It does not cover the change's time, ID or reason. */
export function digestOf({ version, edits, rollout, cancels, restores }: Change): string {
  const assignments = edits.map(({ scope, key, value }) => [scope, key, value ?? null]);
  return hash('sha256', canonicalJson([version, assignments, rollout?.check, cancels, restores]), 'base64url');
}

/** Whether the requested transaction makes the change with this digest, and has no other effect. */
export function makesChange(digest: string, { writes, effects }: RequestedWrites): boolean {
  const changes = writes.flatMap((write) =>
    write.kind === 'put' && write.key.startsWith('config/approved/changes/')
      ? [changeSchema.safeParse(write.value).data]
      : [],
  );
  const [change] = changes;
  if (change === undefined || changes.length > 1 || digestOf(change) !== digest) return false;
  const own = change.edits.length + Number(change.cancels !== undefined) + Number(change.rollout?.check !== undefined);
  const staysInConfig = writes.every((write) => 'key' in write && write.key.startsWith('config/'));
  return staysInConfig && effects.length === own && effects.every(({ danger }) => danger !== 'unexplained');
}
