/** Scheduling a backup with its credentials and recovery key: what the admin signs, and what that allows. Pure. */
import * as z from 'zod';
import { identity } from '#agent/features/cluster/members/public/removal.ts';
import { isPlanned, type PlannedCall } from '#agent/features/cluster/operations/public/call-list.ts';
import { envelope, key as publicKey } from '#agent/lib/secrets/schemas.ts';
import type { ExpectedWrite } from '#agent/platform/contract/backup.ts';
import type { OperationKind, RequestedWrites } from '#agent/platform/contract/operation.ts';
import { ANY_NODE, RECOVERY_KEY, secretOf } from '../model/keys.ts';
import { scheduleSettings } from '../model/schemas.ts';
import { onlyMovesSchedule } from './replacement-writes.ts';
import { coversRequest, signedWritesOf } from './signed-writes.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { credentialsSchema } from '../storage/credentials.ts';

export const setUpRequest = z.strictObject({
  node: nodeReference.optional(),
  ...scheduleSettings.partial({ keep: true, systemDisk: true }).shape,
  credentials: credentialsSchema.optional(),
  recoveryKey: publicKey.optional().describe('for a mesh without one; the owner has saved its private half'),
});

export const setUpOrder = z.object({
  settings: scheduleSettings,
  node: identity.optional(),
  formerHost: identity.optional().describe('of the schedule that it replaces'),
  credentials: envelope.optional().describe('sealed for the nodes that may run it'),
  recoveryKey: publicKey.optional(),
});
export type SetUpOrder = z.output<typeof setUpOrder>;

/** Returns the calls that set up a backup, in order. The schedule comes last, because its first run starts at once. */
export function setUpCalls({ settings, node, credentials, recoveryKey }: SetUpOrder): readonly PlannedCall[] {
  const calls: PlannedCall[] = [];
  if (credentials !== undefined) {
    const input = { name: secretOf(settings.path), envelope: credentials };
    calls.push({ method: 'secrets.set', input, text: 'storing the credentials' });
  }
  if (recoveryKey !== undefined)
    calls.push({ method: 'backups.set-recovery-key', input: { key: recoveryKey }, text: 'setting the recovery key' });
  return [...calls, { method: 'backups.schedule', input: { ...settings, node }, text: 'storing the schedule' }];
}

export const backupSetUp: OperationKind<SetUpOrder> = {
  name: 'backups.set-up',
  input: setUpOrder,
  needsAdmin: false,
  title: ({ settings }) => `setting up the backup to ${settings.path}`,
  locks: ({ settings }) => [`schedule ${secretOf(settings.path)}`],
  permits: (order, call) => isPlanned(setUpCalls(order), call),
  approves,
};

function approves(order: SetUpOrder, request: RequestedWrites): boolean {
  const { settings, node = ANY_NODE, formerHost = node, credentials, recoveryKey } = order;
  const expected: ExpectedWrite[] = [
    { key: `secrets/approved/${secretOf(settings.path)}`, value: credentials, except: ['setAt'] },
    { key: `backups/${RECOVERY_KEY}`, value: recoveryKey },
  ];
  return (
    coversRequest(signedWritesOf(expected.filter(({ value }) => value !== undefined)), request) ||
    onlyMovesSchedule(settings, { aid: node, formerAid: formerHost }, request)
  );
}
